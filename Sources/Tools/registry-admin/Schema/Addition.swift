import ByteCoding
import Hyperschema
import JSON
import Registry
import ToolKit

/// A part of a schema that the one before did not have, or one that it drops.
struct Addition: Hashable {
  let kind: String
  let name: String

  var json: JSON { ["kind": .string(kind), "name": .string(name)] }
  var text: String { "\(kind.hasPrefix("dropped ") ? "" : "new ")\(kind) \(SafeText.line(name))" }

  static func all(in new: Definition, after old: Definition) -> [Addition] {
    let known = Set(parts(of: old).map(\.part))
    let dropped = old.collections.flatMap { (collection) -> [Addition] in
      let kept = new.collections.first { $0.name.isExactly(collection.name) }?.spellings ?? [:]
      return collection.spellings.keys.filter { kept[$0] == nil }.sorted(by: <).map {
        Addition(kind: "dropped spelling", name: "of \(collection.name).\($0.text)")
      }
    }
    // What belongs to a new part is not worth a line of its own.
    return parts(of: new).filter { !known.contains($0.part) && $0.owner.map(known.contains) != false }.map(\.part)
      + dropped
  }

  private static func parts(of definition: Definition) -> [(part: Addition, owner: Addition?)] {
    var parts: [(part: Addition, owner: Addition?)] = []
    func add(_ kind: String, _ name: String, of owner: Addition? = nil) {
      parts.append((Addition(kind: kind, name: name), owner))
    }
    let keyTypes = Set(definition.collections.map(\.keyType))
    for type in definition.specification.schema.types where !keyTypes.contains(type.fullName) {
      let name = type.namespace == definition.name ? type.name : type.fullName
      let owner = Addition(kind: "type", name: name)
      parts.append((owner, nil))
      if case .structure(let structure) = type.kind {
        for field in structure.fields { add("field", "\(name).\(field.name)", of: owner) }
      }
      if case .enumeration(let values) = type.kind {
        for value in values.keys { add("value", "\(name).\(value.key)", of: owner) }
      }
    }
    for collection in definition.collections {
      add("collection", collection.name)
      for (field, spelling) in collection.spellings.sorted(by: { $0.key < $1.key }) {
        let owner = Addition(kind: "collection", name: collection.name)
        add("spelling", "\(spelling.json.text()) of \(collection.name).\(field.text)", of: owner)
      }
    }
    for index in definition.collections.flatMap(\.indexes) { add("index", index.name) }
    for index in definition.collections.flatMap(\.droppedIndexes) { add("dropped index", index.name) }
    for program in definition.programs {
      add("operation", program.operation)
      add("program", "\(program.fileName) for \(program.operation)")
      if program.replyType != nil {
        add("reply", "of \(program.operation)", of: Addition(kind: "operation", name: program.operation))
      }
      if program.pin != nil { add("pin", "of \(program.fileName) for \(program.operation)") }
    }
    return parts
  }
}
