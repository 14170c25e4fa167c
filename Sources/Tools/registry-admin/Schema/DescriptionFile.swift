import JSON
import Registry
import ToolKit

/// The description of a database as a file that people edit.
enum DescriptionFile {
  /// - Parameter path: `-` for standard input.
  static func read(_ path: String) throws -> Description {
    let (bytes, name) = (try SpecificationFolder.bytes(path), path == "-" ? "standard input" : path)
    return try Description(JSONFile.parse(bytes, path: name), name: name, lines: SourceLines(bytes))
  }

  /// What a change begins with. For a registry, that is only what extends it.
  static func editable(_ definition: Definition) -> JSON {
    let empty: JSON = ["namespace": "registry", "types": [], "collections": [], "indexes": [], "operations": []]
    return definition.isBuiltIn ? empty : definition.description
  }

  /// The text of a description, in which each field, collection, index and operation has one line.
  static func text(_ json: JSON, indent: String = "") -> String {
    let inner = indent + "  "
    if let items = json.array, items.contains(where: { $0.object != nil }) {
      return "[\n" + items.map { inner + text($0, indent: inner) }.joined(separator: ",\n") + "\n\(indent)]"
    }
    if let items = json.array { return "[" + items.map { text($0) }.joined(separator: ", ") + "]" }
    guard let object = json.object, object.count > 0 else { return json.text() }
    let members = object.map { name, value in "\(JSON.string(name).text()): \(text(value, indent: inner))" }
    guard members.contains(where: { $0.contains("\n") }) else { return "{ " + members.joined(separator: ", ") + " }" }
    return "{\n" + members.map { inner + $0 }.joined(separator: ",\n") + "\n\(indent)}"
  }
}
