import ByteCoding
public import JSON

extension Value {
  /// Creates the value of a JSON text. A number that fits neither kind exactly becomes the nearest double, as in
  /// JavaScript.
  public init(_ json: JSON) {
    switch json {
    case .null: self = .null
    case .bool(let value): self = .bool(value)
    case .integer(let value): self = .integer(value)
    case .double(let value): self = .number(value)
    case .string(let text): self = .string(text)
    case .array(let items): self = .array(items.map { Value($0) })
    case .object(let object):
      self = json.exactNumber == nil ? .object(object.map { ($0.key, Value($0.value)) }) : .double(json.double ?? .nan)
    }
  }
}

extension JSON {
  /// Converts a value as `JSON.stringify` does: leaves out undefined members and writes any other undefined as null.
  /// JSON has no form for bytes, big integers and dates, so they become hex text, decimal text and milliseconds.
  public init(_ value: CompactEncoding.Value) {
    switch value {
    case .undefined, .null: self = .null
    case .bool(let value): self = .bool(value)
    case .integer(let value), .date(let value): self = .integer(value)
    case .double(let value): self = .double(value)
    case .bigint(let value): self = .string(value.description)
    case .string(let text): self = .string(text)
    case .bytes(let bytes): self = .string(Hex.encode(bytes))
    case .array(let items): self = .array(items.map { JSON($0) })
    case .object(let record):
      self = .object(JSONObject(record.members.filter { $0.1 != .undefined }.map { ($0.0, JSON($0.1)) }))
    }
  }
}
