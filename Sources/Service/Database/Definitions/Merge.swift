import ByteCoding
import CompactEncoding
import Hyperschema
import JSON
import SchemaJSON

/// JSON merge patches (RFC 7396) for `json`, structs and maps (docs/reference/formats/databases.md §10.12).
///
/// A struct cannot be encoded in part, and a map cannot hold null. So a patch travels as *values* of the field's type, and a
/// *mask* with the names of the members that count.
extension SchemaTypes {
  /// Nil for a patch that replaces the field as a whole.
  func mergeParts(_ patch: JSON, of field: FieldDefinition) -> (values: JSON, mask: JSON)? {
    field.array == true ? nil : mergeParts(patch, field.type)
  }

  private func mergeParts(_ patch: JSON, _ type: String) -> (values: JSON, mask: JSON)? {
    guard let given = patch.object, patch.exactNumber == nil else { return nil }
    var (values, mask) = (JSONObject(), JSONObject())
    switch kind(of: type) {
    case .alias(let target, _): return mergeParts(patch, target)
    case .structure(let structure):
      values = blank(type).object ?? values
      for (name, member) in given {
        let parts = structure.fields.first { $0.name.isExactly(name) }.flatMap { mergeParts(member, of: $0) }
        (values[name], mask[name]) = (parts?.values ?? member, parts?.mask ?? JSON.bool(true))
      }
    case .record(_, let content):
      for (name, member) in given {
        let parts = mergeParts(member, content)
        if !member.isNull { values[name] = parts?.values ?? member }
        mask[name] = parts?.mask ?? JSON.bool(true)
      }
    default: return type == "json" ? (patch, .bool(true)) : nil
    }
    return (.object(values), .object(mask))
  }

  func merge(
    _ values: Value, _ mask: Value, into stored: Value, of field: FieldDefinition
  ) throws(Change.Misfit) -> Value {
    try field.array == true ? values : merge(values, mask, into: stored, field.type)
  }

  private func merge(_ values: Value, _ mask: Value, into stored: Value, _ type: String) throws(Change.Misfit) -> Value
  {
    guard var given = values.record else { return values }
    switch (kind(of: type), mask.record) {
    case (.alias(let target, _)?, _): return try merge(values, mask, into: stored, target)
    case (.structure(let structure)?, let mask?):
      for field in structure.fields {
        if mask[field.name] != .undefined {
          given[field.name] = try merge(given[field.name], mask[field.name], into: stored[field.name], of: field)
        } else if !stored.isAbsent {
          given[field.name] = stored[field.name]
        } else if field.required == true {
          throw Change.Misfit(cause: "would have a \(type) without the required field \(field.name)")
        }
      }
      return .object(given)
    case (.record(_, let content)?, let mask?):
      var members: [(String, Value)] = []
      for (name, inner) in mask.members {
        members.append((name, try merge(given[name], inner, into: stored[name], content)))
      }
      return stored.updated(members)
    default: return type == "json" ? stored.merging(values) : values
    }
  }
}

extension Value {
  /// The algorithm of RFC 7396.
  fileprivate func merging(_ patch: Value) -> Value {
    guard let given = patch.record else { return patch }
    return updated(given.members.map { ($0, self[$0].merging($1)) })
  }

  /// An object with these members set, or removed if they have no value. The others keep their places.
  fileprivate func updated(_ members: [(String, Value)]) -> Value {
    let kept: [(String, Value)] = record.map { Array($0.members) } ?? []
    let all = Record(members: kept + members.map { ($0, $1.isAbsent ? Value.undefined : $1) })
    return .object(all.members.filter { $0.1 != .undefined })
  }
}

extension JSON {
  /// The merge patch of which these are the values.
  func masked(by mask: CompactEncoding.Value) -> JSON {
    guard let names = mask.record, object != nil else { return self }
    return .object(JSONObject(names.members.map { ($0, (self[$0] ?? .null).masked(by: $1)) }))
  }
}
