import Hyperschema
package import JSON
import SchemaJSON

/// Refuses requests that would be stored as something else than they say. The answers of programs do not come here.
extension RecordCollection {
  func requireExact(_ json: JSON, _ kind: Change.Kind) throws(FormError) {
    switch kind {
    case .put: try types.requireExact(json, type)
    case .patch: try requireExact(patch: json)
    case .delete: break
    }
  }

  private func requireExact(patch: JSON) throws(FormError) {
    guard let structure = types.structure(type) else { return }
    func check(_ member: JSON, _ field: FieldDefinition) throws(FormError) {
      guard let actions = member.object, member.exactNumber == nil, takesActions(field.name) else {
        return try types.requireExact(member, of: field)
      }
      guard actions.count > 0 else { throw FormError("expected a value, or an action like {\"set\": VALUE}, found {}") }
      for (_, value) in actions { try types.requireExact(value, of: field) }
    }
    try structure.forEachMember(of: patch, check)
    try structure.forEachMember(of: patch[PatchSection.merge.rawValue] ?? .null, check)
    try structure.forEachMember(of: patch[PatchSection.conditions.rawValue] ?? .null) {
      (condition, field) throws(FormError) in
      for (_, value) in condition.object ?? JSONObject() { try types.requireExact(value, of: field) }
    }
  }

  /// Whether a stored record has a date that a request cannot give as a number.
  package func hasOddDate(_ record: JSON) -> Bool { (try? requireExact(record, .put)) == nil }

  /// A record or a patch from stored values, in a form that nodes take as a request.
  func request(_ json: JSON, _ kind: Change.Kind) -> JSON {
    (try? requireExact(json, kind)) == nil ? withDatesAsText(json) : json
  }
}
