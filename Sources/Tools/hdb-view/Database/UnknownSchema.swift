import ToolKit

/// The view holds no definition, and nothing shows that it is a registry.
struct UnknownSchema: ToolErrorConvertible {
  private static let cause =
    "cannot decode the records, because the view contains no schema and does not belong to a registry"
  private static let naming = "pass --spec DIR, where DIR is the folder with the application's schema.json and db.json"

  /// Whether the view was still empty at an earlier read.
  let wasEmpty: Bool

  var toolError: ToolError {
    ToolError(
      .usage, Self.cause,
      hints: [
        Self.naming,
        "to see the raw keys and values, run `hdb-view scan`, and select the "
          + "view with the same options as in this command",
      ])
  }

  /// Says why a command prints something else than records.
  func warn(_ consequence: String = "showing keys and values as bytes, in hex") {
    Messages.warning("\(Self.cause): \(consequence)")
    Messages.hint(Self.naming)
  }
}
