import ByteCoding
import CompactEncoding
package import Hyperschema
package import JSON

/// Finds the values of a request that a type would store as something else.
///
/// Nodes convert the answers of programs in the same way as requests, and that conversion must never change. So these refusals
/// stand apart from it, and apply only where requests come in. A value of the wrong kind is left to the conversion.
extension SchemaTypes {
  package func requireExact(_ json: JSON, _ type: String) throws(FormError) {
    guard !json.isNull else { return }
    switch kind(of: type) {
    case nil: try requireExact(json, primitive: type)
    case .alias(let target, _): try requireExact(json, target)
    case .array(let element): try requireExact(items: json, element)
    case .record(_, let content): try requireExact(values: json, content)
    case .structure(let structure):
      try structure.forEachMember(of: json) { (member, field) throws(FormError) in try requireExact(member, of: field) }
    case .enumeration:
      guard json.string == nil, let keys = try? schema.enumeration(type), json != 0, json.double != nil else { return }
      guard !keys.map({ JSON($0.value).double }).contains(json.double) else { return }
      throw FormError("expected one of \(keys.map(\.key).joined(separator: ", ")), found \(json)")
    case .external, .versioned: break
    }
  }

  package func requireExact(_ json: JSON, of field: FieldDefinition) throws(FormError) {
    if json.string != nil ? field.type == "string" : json.double != nil && Self.wideNumbers.contains(field.type) {
      return
    }
    if field.array == true { return try requireExact(items: json, field.type) }
    if field.record == true { return try requireExact(values: json, field.type) }
    if field.hasFlag, [0, false, ""].contains(json), Self.freeTypes.contains(schema.types.target(of: field.type)) {
      throw FormError(
        "this optional field cannot hold \(json), which it would store as null; "
          + "only a required field, or one whose type ends in ?, keeps that value")
    }
    try requireExact(json, field.type)
  }

  private static let wideNumbers = ["uint", "int", "float64"]
  private static let freeTypes = [Primitive.json, .rawJSON, .ndjson, .any].map(\.rawValue)

  private func requireExact(items: JSON, _ type: String) throws(FormError) {
    for (index, item) in (items.array ?? []).enumerated() {
      do { try requireExact(item, type) } catch { throw error.inside("[\(index)]") }
    }
  }

  private func requireExact(values: JSON, _ type: String) throws(FormError) {
    for (name, value) in values.object ?? JSONObject() {
      do { try requireExact(value, type) } catch { throw error.inside(name) }
    }
  }

  private func requireExact(_ json: JSON, primitive type: String) throws(FormError) {
    func isNumber(_ json: JSON) -> Bool { json.double != nil || json.exactNumber != nil }
    if type == "date" {
      if let number = json.integer { try DateText.requireMilliseconds(number) }
    } else if type.hasSuffix("array") {
      guard json.array?.allSatisfy(isNumber) == true else { throw FormError("expected an array of numbers") }
    } else if ["uint", "int", "float", "lexint", "port"].contains(where: type.hasPrefix) {
      if json.array != nil || json.object != nil, !isNumber(json) {
        throw FormError("expected a number, found \(json)")
      }
    } else if type.hasSuffix("Address"), json.object != nil {
      guard json["port"]?.integer.flatMap({ UInt16(exactly: $0) }) != nil else {
        throw FormError("expected a number from 0 to 65535, found \(json["port"] ?? .null)").inside("port")
      }
    }
  }
}

extension StructDefinition {
  /// Visits the members of an object that are fields, and names the field in an error.
  package func forEachMember(
    of json: JSON, _ body: (JSON, FieldDefinition) throws(FormError) -> Void
  ) throws(FormError) {
    var next = 0
    for (name, member) in json.object ?? JSONObject() where !member.isNull {
      // Members mostly come in the order of the fields.
      let fits = { (place: Int) in fields[place].name.isExactly(name) }
      guard let place = (next..<fields.count).first(where: fits) ?? (0..<next).first(where: fits) else { continue }
      next = place + 1
      do { try body(member, fields[place]) } catch { throw error.inside(name) }
    }
  }
}
