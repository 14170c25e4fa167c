import CompactEncoding

/// The position of a field in the records of a struct. For a dotted path, this is the position of the outermost field,
/// followed by the names of the inner ones.
struct FieldPath: Sendable {
  let position: Int
  let name: String
  let below: [String]

  /// The field's value, from the values of a record in the order of its struct.
  @inline(__always)
  func value(in values: [Value]) -> Value { below.isEmpty ? values[position] : descend(values[position]) }

  func value(in object: Value) -> Value { descend(object[name]) }

  private func descend(_ value: Value) -> Value { below.reduce(value) { $0[$1] } }

  /// Stores the field's value among the values of a record.
  func set(_ value: Value, in values: inout [Value]) {
    values[position] = below.isEmpty ? value : FieldPath.insert(value, at: below[...], into: values[position])
  }

  /// Stores the field's value in an object that contains only key fields.
  func set(_ value: Value, in object: inout Value) {
    object = FieldPath.insert(value, at: ([name] + below)[...], into: object)
  }

  private static func insert(_ value: Value, at path: ArraySlice<String>, into object: Value) -> Value {
    guard let name = path.first else { return value }
    var record = object.record ?? Record(layout: Record.Layout([]), values: [])
    record[name] = insert(value, at: path.dropFirst(), into: record[name])
    return .object(record)
  }
}
