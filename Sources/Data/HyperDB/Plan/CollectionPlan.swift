import CompactEncoding
import Hyperschema
import IndexEncoder

final class CollectionPlan: Sendable {
  let name: String
  let structure: String
  let key: KeyPlan
  /// The encoding of a record without its key.
  let encoding: Encoding
  /// The members of records. Records of a versioned type have only some of them.
  let layout: Record.Layout
  /// The version that is stored with new records; nil when values contain no version.
  let writtenVersion: UInt64?
  /// The field that holds the record's version; nil when there is none.
  let versionField: FieldPath?

  init(
    name: String, structure: String, key: KeyPlan, encoding: Encoding, layout: Record.Layout, writtenVersion: UInt64?,
    versionField: FieldPath?
  ) {
    self.name = name
    self.structure = structure
    self.key = key
    self.encoding = encoding
    self.layout = layout
    self.writtenVersion = writtenVersion
    self.versionField = versionField
  }

  /// The values of a record's fields, in the order of its struct.
  ///
  /// - Throws: ``DatabaseError/fieldNotFound(_:)`` when `isStrict` and the record has a member that the struct lacks.
  @inline(__always)
  func arrange(_ record: Value, isStrict: Bool) throws -> [Value] {
    guard case .object(let object) = record else {
      throw DatabaseError.invalidQuery("a record of \(name) must be an object, not \(record.kind)")
    }
    var values = self.values(of: object)
    if isStrict, object.layout !== layout, values.count(where: \.isPresent) < object.values.count(where: \.isPresent) {
      for (field, value) in zip(object.layout.names, object.values)
      where value.isPresent && layout.position(of: field) == nil {
        throw DatabaseError.fieldNotFound("\(name) has no field \(field)")
      }
    }
    if let versionField { versionField.set(.unsigned(writtenVersion ?? 0), in: &values) }
    return values
  }

  /// The values of a record in the order of ``layout``.
  @inline(__always)
  func values(of record: Record) -> [Value] {
    record.layout === layout ? record.values : layout.names.map { record[$0] }
  }

  /// Encodes the stored value of a record.
  func encode(_ values: [Value]) throws -> [UInt8] {
    let record = Value.object(Record(layout: layout, values: values))
    guard versionField == nil, let writtenVersion else { return try encoding.encode(record) }
    var prefix: [UInt8] = [0]
    prefix.append(contentsOf: Writer.bytes(count: uintSize(writtenVersion)) { $0.uint(writtenVersion) })
    return try encoding.encode(record, after: prefix)
  }

  /// Decodes a stored key and value to the record and the version at which it was written.
  func decode(key bytes: [UInt8], value: [UInt8]) throws -> (record: Record, version: UInt64) {
    var version: UInt64 = 0
    var reader = Reader(value.span.bytes)
    if versionField == nil, writtenVersion != nil {
      let kind = try reader.uint()
      guard kind == 0 else { throw DatabaseError.unknownRecordKind(kind) }
      version = try reader.uint()
    }
    guard case .object(let decoded) = try encoding.decode(from: &reader) else {
      throw DatabaseError.invalidKey("a stored record of the collection \(name) is not an object")
    }
    guard decoded.layout === layout else { return try complete(decoded, key: bytes, version: version) }
    var values = decoded.values
    var keys = IndexKeyReader(bytes)
    _ = try keys.uint()
    for field in key.fields { field.path?.set(try keys.dynamicValue(of: field.type), in: &values) }
    if let versionField { version = versionField.value(in: values).unsigned ?? 0 }
    return (Record(layout: layout, values: values), version)
  }

  /// Adds the key to a record of a versioned type, whose members depend on its version and on the application's map.
  private func complete(_ record: Record, key bytes: [UInt8], version: UInt64) throws -> (Record, UInt64) {
    let whole = try decode(key: bytes, into: record)
    return (whole.record ?? record, versionField.map { $0.value(in: whole).unsigned ?? 0 } ?? version)
  }

  func decode(key bytes: [UInt8], into record: Record = Record(layout: Record.Layout([]), values: [])) throws -> Value {
    var object = Value.object(record)
    for (field, value) in zip(key.fields, try key.decode(bytes)) { field.path?.set(value, in: &object) }
    return object
  }
}

extension Value {
  fileprivate var isPresent: Bool { if case .undefined = self { false } else { true } }
}
