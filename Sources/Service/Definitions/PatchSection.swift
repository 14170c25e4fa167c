import ByteCoding
package import JSON

/// The members of a patch that are no fields. The name of a field cannot have a dot, so earlier releases refuse them.
package enum PatchSection: String, CaseIterable, Sendable {
  /// Conditions by the names of their fields, which may have any type.
  case conditions = ".if"
  /// Fields whose objects are merged into the stored ones.
  case merge = ".merge"

  /// A patch without its sections.
  static func fields(of patch: JSON) -> JSON {
    guard var fields = patch.object else { return patch }
    for section in allCases { fields[section.rawValue] = .none }
    return .object(fields)
  }
}

extension RecordCollection {
  /// The patch that does what a JSON merge patch of a whole record says.
  package func patch(merging json: JSON) -> JSON {
    guard let given = json.object else { return json }
    var (patch, merged) = (JSONObject(), JSONObject())
    for (name, value) in given {
      let stays = PatchSection(rawValue: name) == .conditions || key.contains { $0.path.isExactly(name) }
      if stays { patch[name] = value } else { merged[name] = value }
    }
    patch[PatchSection.merge.rawValue] = .object(merged)
    return .object(patch)
  }
}
