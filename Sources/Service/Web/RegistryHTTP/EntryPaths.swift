import HTTP
import JSON
import Registry

/// What is particular about `/entries`, the form in which the registry shows its collection to released clients.
///
/// A name keeps its slashes, and is the cursor of a list with only the ``basicParameters``. A write that changes nothing appends
/// nothing.
enum EntryPaths {
  static let paths = ["/entries", "/entries/NAME", "/entries/NAME/history", "/drives/KEY"]

  /// The parameters that keep a list in the order of names.
  static let basicParameters = EntryQuery.filters + ["search", "limit", "after", "reverse", "at", Resource.consistency]
  static let parameters = basicParameters + RecordSelection.parameters.filter { !basicParameters.contains($0) }

  private static let form = RecordForm(
    collection: .entries, path: "/entries", isEntries: true)

  /// A name that ends with `/history` needs that slash percent-encoded.
  static func resource(_ path: Path, in definition: Definition) throws(RequestTarget.Failure) -> Resource? {
    if path.first == "drives" { return path.rest.isEmpty ? nil : .drive(try path.text(of: path.rest)) }
    guard path.first == "entries" else { return nil }
    if path.rest.isEmpty {
      var form = form
      form.extendedCollection = definition.collection(form.collection.fullName)
      return .list(form)
    }
    let name = try path.text(of: path.rest.dropLast())
    return path.rest.last == "history" && !name.isEmpty
      ? .history(form, [name]) : .record(form, [try path.text(of: path.rest)])
  }

  static func position(after name: String) -> JSON { ["name": .string(name)] }
}
