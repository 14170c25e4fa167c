import HTTP
import JSON
import Registry

/// What is particular about `/entries`, the form in which the registry shows its collection to released clients.
///
/// A name has its slashes as they are, and is all that `after` and `next` hold. A write never has the status 202, and one
/// that changes nothing appends nothing.
enum EntryPaths {
  static let paths = ["/entries", "/entries/NAME", "/entries/NAME/history", "/drives/KEY"]

  /// The filter that is likely to leave the fewest entries comes first.
  static let parameters = ["driveKey", "owner", "type", "search", "limit", "after", "reverse", "at"]

  private static let form = RecordForm(
    collection: .entries, path: "/entries", isEntries: true)

  /// A name that ends with `/history` needs that slash percent-encoded.
  static func resource(_ path: Path) throws(RequestTarget.Failure) -> Resource? {
    if path.first == "drives" { return path.rest.isEmpty ? nil : .drive(try path.text(of: path.rest)) }
    guard path.first == "entries" else { return nil }
    if path.rest.isEmpty { return .list(form) }
    let name = try path.text(of: path.rest.dropLast())
    return path.rest.last == "history" && !name.isEmpty
      ? .history(form, [name]) : .record(form, [try path.text(of: path.rest)])
  }

  static func position(after name: String) -> JSON { ["name": .string(name)] }

  /// The page of any collection as `list-entries` replies.
  static func page(_ page: JSON) -> JSON {
    var object = JSONObject([("entries", page["records"] ?? .array([]))])
    object["next"] = page["next"]?["name"]
    return .object(object)
  }
}
