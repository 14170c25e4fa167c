import ToolKit

/// The view holds no definition, and nothing shows that it is a registry.
struct UnknownSchema: ToolErrorConvertible {
  private static let cause = "the view is not a registry's, and holds no schema"
  private static let naming = "--spec DIR names the folder with its program's schema.json and db.json"

  /// Whether the view was still empty at an earlier read.
  let wasEmpty: Bool

  var toolError: ToolError {
    ToolError(
      .usage, Self.cause,
      hints: [Self.naming, "scan, with the same options for the view, prints its keys and values as bytes"])
  }

  /// Says why a command prints something else than records.
  func warn(_ consequence: String = "showing keys and values as bytes, in hex") {
    Messages.warning("\(Self.cause): \(consequence)")
    Messages.hint(Self.naming)
  }
}
