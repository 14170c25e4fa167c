import ByteCoding
import Hyperschema
package import JSON

/// The members of a patch that are no fields. The name of a field cannot have a dot, so the two never clash.
package enum PatchSection: String, CaseIterable, Sendable {
  /// Conditions by the names of their fields, which may have any type.
  case conditions = ".if"
  /// Fields whose objects are merged into the stored ones.
  case merge = ".merge"

  /// Whether a member or a column that is no field was plainly meant as a section, so that a write must not ignore it.
  package static func isMeant(by name: String, _ value: @autoclosure () -> JSON) -> Bool {
    // Each ignored cell of a table comes here.
    guard name.utf8.count <= 4 || name.utf8.contains(UInt8(ascii: ".")) else { return false }
    let word = name.lowercased().filter { !$0.isWhitespace }
    guard word == "if" else { return Self(rawValue: word) != nil && !value().isNull }
    return value().object?.contains { _, condition in
      condition.object?.keys.contains { Criterion.Comparison(rawValue: $0) != nil } == true
    } == true
  }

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
      // An unknown name stays, so that its error does not name a section that the client never wrote.
      let merges = members.contains { $0.name.isExactly(name) } && !key.contains { $0.path.isExactly(name) }
      if merges || PatchSection(rawValue: name) == .merge { merged[name] = value } else { patch[name] = value }
    }
    patch[PatchSection.merge.rawValue] = .object(merged)
    return .object(patch)
  }
}

extension Definition {
  /// The request of `write` in which each patch is read as a JSON merge patch.
  package func write(merging json: JSON) -> JSON {
    guard var write = json.object, let changes = write["changes"]?.array else { return json }
    write["changes"] = .array(
      changes.map { item -> JSON in
        guard var change = item.object, let collection = change["patch"]?.string.flatMap({ self.collection($0) }),
          let record = change["record"]
        else { return item }
        change["record"] = collection.patch(merging: record)
        return .object(change)
      })
    return .object(write)
  }
}
