import ByteCoding
import HyperDB
import Hyperdispatch
import Hyperschema
import JSON

/// Refuses, at their places in the description, the changes of a running database that would misread stored data. The
/// builders keep what a description leaves out, and ``Evolution`` finds the rare rest.
struct ChangeCheck {
  let description: Description
  let previous: Definition
  /// What the description gives by itself.
  let next: Specification

  func require() throws(DescriptionError) {
    let old = previous.specification
    guard description.json["namespace"]?.string == previous.name else {
      throw wrong("the namespace must stay \(previous.name), which is the name of the database", at: ["namespace"])
    }
    try compareEntries(
      (old.database?.entries ?? []).filter { !Definition.isDropped($0.name) }, next.database?.entries ?? [])
    let types = TypeTable(next.schema.types)
    let items = Dictionary(description.whole[.types].map { (ExactText($0.fullName), $0) }) { first, _ in first }
    for type in old.schema.types where type.namespace != Definition.keyNamespace && !Definition.isDropped(type.name) {
      guard let new = types[type.fullName], let item = items[type.fullName] else { throw missing("type", type.name) }
      switch (type.kind, new.kind) {
      case (.structure(let before), .structure(let after)): try compare(before.fields, after.fields, item)
      case (.enumeration(let before), .enumeration(let after)):
        try compareOrder(before.keys.map(\.key), after.keys.map(\.key), "value", "enum", item)
      default: break
      }
    }
    for program in previous.programs {
      guard let item = description.whole[.operations].first(where: { $0.name == program.operation }) else {
        throw missing("operation", program.operation)
      }
      if let type = program.replyType, item.json["replyType"]?.string != type {
        throw wrong(
          "\(item.subject): the field \"replyType\" cannot be changed, and must remain \(type)", at: item.place)
      }
    }
    // A member that is behind would need two files under one name.
    for item in description.whole[.operations] {
      guard let program = item.json["program"], let pin = Definition.pin(in: program),
        case let file = "\(program["name"]?.string ?? "")@\(program["version"]?.unsigned ?? 0)",
        previous.programs.contains(where: { $0.fileName == file && $0.pin ?? pin != pin })
      else { continue }
      throw description.wrong(
        "the program \(file) already has a different sha256; give the new file a new version", item, at: ["program"])
    }
  }

  private func compareEntries(_ old: [DatabaseEntry], _ new: [DatabaseEntry]) throws(DescriptionError) {
    for entry in old where !new.contains(where: { $0.fullName == entry.fullName }) {
      guard entry.index != nil else {
        let error = missing("collection", entry.name)
        let hint = "`registry-admin schema drop \(entry.name)` deletes the collection with its records"
        throw DescriptionError(error.kind, error.description, hints: error.hints + [hint])
      }
      throw wrong(
        "the new schema lacks the index \(entry.name), which cannot be removed or "
          + "renamed; to drop the index, keep it and add \"deprecated\": true",
        at: [])
    }
    for (entry, item) in zip(new, description.whole[.collections] + description.whole[.indexes]) {
      guard let before = old.first(where: { $0.fullName == entry.fullName }) else {
        guard let index = entry.index, index.unique, previous.collection(index.collection) != nil else { continue }
        throw wrong(
          "\(item.subject): a new index of an existing collection cannot be unique, since stored records may have duplicates",
          at: item.place + ["unique"])
      }
      if before.index?.deprecated == true, entry.index?.deprecated != true {
        throw wrong(
          "\(item.subject): this index was dropped, and can be added again only under another name", at: item.place)
      }
      let sameness = [
        ("schema", before.collection?.schema == entry.collection?.schema),
        ("collection", before.index?.collection == entry.index?.collection), ("key", before.keyPaths == entry.keyPaths),
        ("unique", before.index?.unique == entry.index?.unique),
      ]
      for (member, isSame) in sameness where !isSame {
        throw wrong("\(item.subject): \(member) cannot change", at: item.place + [member])
      }
    }
  }

  private func compare(
    _ old: [FieldDefinition], _ new: [FieldDefinition], _ item: Description.Item
  )
    throws(DescriptionError)
  {
    try compareOrder(old.map(\.name), new.map(\.name), "field", "fields", item)
    func form(_ field: FieldDefinition) -> String {
      (field.required == true ? "required " : "optional ") + (field.array == true ? "list of " : "") + field.typeText
    }
    for (index, field) in new.enumerated() {
      let (subject, place) = ("\(item.subject): field \(field.name)", item.place + ["fields", "\(index)"])
      if index < old.count, form(old[index]) != form(field) {
        throw wrong("\(subject): the type cannot change from \(form(old[index])) to \(form(field))", at: place)
      }
      if index >= old.count, field.required == true {
        throw wrong("\(subject): a new field cannot be required, since stored records lack it", at: place)
      }
    }
  }

  /// Fields and the values of enums are stored by their positions.
  private func compareOrder(
    _ old: [String], _ new: [String], _ noun: String, _ member: String, _ item: Description.Item
  )
    throws(DescriptionError)
  {
    for (index, name) in old.enumerated() where index >= new.count || !new[index].isExactly(name) {
      let flaw =
        new.containsExactly(name)
        ? "must keep position \(index + 1); add new items at the end"
        : "is missing from the new schema, but cannot be removed or renamed"
      throw wrong("\(item.subject): the \(noun) \(name) \(flaw)", at: item.place + [member, "\(index)"])
    }
  }

  private func missing(_ noun: String, _ name: String) -> DescriptionError {
    wrong("the new schema lacks the \(noun) \(name), which cannot be removed or renamed", at: [])
  }

  private func wrong(_ text: String, at place: SourceLines.Place) -> DescriptionError {
    DescriptionError(.incompatible, "\(description.name(of: place)): \(text)", hint: Evolution.advice)
  }
}
