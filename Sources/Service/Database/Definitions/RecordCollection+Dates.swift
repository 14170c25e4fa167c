import ByteCoding
import CompactEncoding
package import JSON
import SchemaJSON

extension RecordCollection {
  /// A record, a key or a patch for people: its dates are text such as `2012-01-31`, not milliseconds since 1970.
  package func withDatesAsText(_ record: JSON) -> JSON {
    let datePaths = (key + fields).filter { $0.primitive == .date }.map(\.path)
    guard !datePaths.isEmpty else { return record }

    func converted(_ value: JSON, at path: [String], isCondition: Bool = false) -> JSON {
      let isDate = datePaths.contains { $0.isExactly(path.joined(separator: ".")) }
      if isDate, let text = value.integer.flatMap(DateText.text) { return .string(text) }
      guard let object = value.object else { return value }
      let members = object.map { name, inner in
        // A patch has words that are no fields: its sections, such as `.if`, and the actions on a field, such as `gte`.
        let section = path.isEmpty ? PatchSection(rawValue: name) : nil
        let isAction = isDate || isCondition && !path.isEmpty
        let next = section == nil && !isAction ? path + [name] : path
        return (name, converted(inner, at: next, isCondition: section == .conditions || isCondition && path.isEmpty))
      }
      return .object(JSONObject(members))
    }
    return converted(record, at: [])
  }
}
