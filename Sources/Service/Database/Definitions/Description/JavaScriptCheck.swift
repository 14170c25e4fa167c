import ByteCoding
import HyperDB
import Hyperschema

/// Refuses the rare schemas for which the JavaScript builders make no code, or code that writes other bytes than we do.
/// Nothing can be removed later, so such a database could never have a JavaScript member or reader.
struct JavaScriptCheck {
  private let description: Description
  private let files: Specification
  private let types: TypeTable
  /// The order of `schema.json`, in which a change puts new types last.
  private let positions: [ExactText: Int]

  init(_ files: Specification, of description: Description) {
    (self.description, self.files, types) = (description, files, TypeTable(files.schema.types))
    let names = files.schema.types.map { ExactText($0.fullName) }
    positions = Dictionary(zip(names, names.indices)) { first, _ in first }
  }

  func require() throws(DescriptionError) {
    for item in description.whole[.types] {
      if let flaw = types[item.fullName].flatMap({ flaw(of: $0) }) { throw description.wrong(flaw, item) }
    }
    let entries = files.database?.entries ?? []
    for item in description.whole[.collections] + description.whole[.indexes] {
      guard let entry = entries.first(where: { $0.fullName == item.fullName }) else { continue }
      let owner = entries.first { $0.fullName == entry.index?.collection } ?? entry
      for path in entry.keyPaths {
        guard let type = types.fields(along: path, in: owner.collection?.schema ?? "").last?.type,
          !isKey(type, in: item.namespace ?? "")
        else { continue }
        throw description.wrong(
          "the type of the field \(path) cannot be part of a key", item, at: ["key"],
          hint: "a key cannot use an alias of an alias, an enum of another "
            + "namespace, or an enum with the name of a built-in type")
      }
    }
  }

  private func flaw(of type: TypeDefinition) -> String? {
    func order(_ name: String) -> String? {
      positions[name] ?? -1 < positions[type.fullName] ?? 0
        ? nil : "the type \(name) must be defined before the type that uses it"
    }
    switch type.kind {
    case .alias(let target, _):
      return target == "bool" ? "the type bool cannot have an alias; use bool directly" : order(target)
    case .array(let content), .record(_, let content): return order(content)
    case .structure(let structure):
      let first = structure.fields.firstIndex { $0.hasFlag || $0.inline == true }
      guard structure.flagsPosition <= first ?? -1 else {
        return "flagsPosition must not be greater than the position of the first field that is optional or inline"
      }
      for field in structure.fields {
        var needed = field.inline == true ? field.type : nil
        if case .alias? = types[field.type]?.kind {
          guard needed == nil else { return "field \(field.name): an alias cannot be inline" }
          needed = types.target(of: field.type)
        }
        if let flaw = needed.flatMap(order) { return "field \(field.name): \(flaw)" }
      }
      let hasOwnFlag = structure.fields.contains(where: \.hasFlag)
      return first == nil || hasOwnFlag ? nil : "a type with an inline field must also have at least one optional field"
    case .enumeration, .external, .versioned: return nil
    }
  }

  /// HyperDB follows one alias, and looks for an enum of that short name in the namespace of the key.
  private func isKey(_ type: String, in namespace: String) -> Bool {
    let target = if case .alias(let target, _)? = types[type]?.kind { target } else { type }
    if case .enumeration? = types["@\(namespace)/\(types[target]?.name ?? target)"]?.kind {
      return types[target]?.namespace == namespace
    }
    return types[target] == nil
  }
}
