package import CompactEncoding
package import HyperDB
import HypercoreCrypto
package import Hyperdispatch
import Hyperschema
package import JSON
package import SchemaJSON

/// A collection of a ``Definition``: its keys and indexes, and the forms of its records.
package final class RecordCollection: Sendable {
  package struct Index: Sendable {
    package let name: String
    package let fullName: String
    package let id: UInt64
    package let key: [Field]
    package let isUnique: Bool
    /// Whether it is among the newest indexes of the collection, which older records enter only by `reindex`.
    package let isNewest: Bool
    /// Whether it is known to be as old as the collection, so that it has never lacked records.
    package let isOriginal: Bool
  }

  package let name: String
  package let fullName: String
  /// The number at the start of its keys in the view.
  package let id: UInt64
  /// The full names of the types of records and of keys.
  package let type: String
  package let keyType: String
  package let key: [Field]
  package let indexes: [Index]
  /// These keep their names and numbers, and nothing else.
  package let droppedIndexes: [Index]
  /// Whether it has the entries of a registry, to which the versions of models belong.
  package let isEntries: Bool
  package let isDropped: Bool
  /// Those with a single value, also inside others.
  package let fields: [Field]
  /// The fields that the called node fills in.
  package let fills: [ExactText: Stamp.Kind]
  package let spellings: [ExactText: ColumnSpelling]
  package let putID: UInt64
  package let deleteID: UInt64
  package let types: SchemaTypes
  private let recordEncoding: Encoding
  private let keyEncoding: Encoding

  /// The longest text or buffer in a key, in bytes: every search compares keys, and they must fit into an address.
  package static let maximumKeySize = 1_024

  /// - Parameter operations: nil for a collection of another program, which is only queried.
  package init(
    _ entry: DatabaseEntry, in database: DatabaseDefinition,
    operations: (put: OperationDefinition, delete: OperationDefinition)? = nil, fills: [JSON] = [],
    spellings: [JSON] = [], isEntries: Bool = false,
    _ types: SchemaTypes
  ) throws {
    let (table, type) = (TypeTable(types.schema.definition.types), entry.collection?.schema ?? "")
    func key(_ entry: DatabaseEntry) -> [Field] {
      entry.keyPaths.compactMap { path in table.fields(along: path, in: type).last.map { Field(path, $0, table) } }
    }
    (name, fullName, id, self.key, self.type) = (entry.name, entry.fullName, entry.id, key(entry), type)
    (keyType, putID, deleteID) = (
      operations?.delete.requestType ?? type, operations?.put.id ?? 0, operations?.delete.id ?? 0
    )
    let all = database.entries.filter { $0.index?.collection == entry.fullName && !$0.keyPaths.isEmpty }
    func index(_ index: DatabaseEntry) -> Index {
      // The indexes of entries have no versions. The first three are built in.
      Index(
        name: index.name, fullName: index.fullName, id: index.id, key: key(index),
        isUnique: index.index?.unique == true,
        isNewest: isEntries ? index.id > 3 : index.index?.version == entry.collection?.version,
        isOriginal: isEntries ? index.id <= 3 : index.index?.unique == true || index.index?.version ?? 0 <= 1)
    }
    // Other programs leave the entries of a deprecated index where they are, to be searched.
    let isDropped = { (index: DatabaseEntry) in operations != nil && index.index?.deprecated == true }
    (indexes, droppedIndexes) = (all.filter { !isDropped($0) }.map(index), all.filter(isDropped).map(index))
    self.isEntries = isEntries
    self.isDropped = operations != nil && !isEntries && Definition.isDropped(entry.name)
    var seen: Set<ExactText> = []
    fields = (Field.all(in: type, table) + indexes.flatMap(\.key)).filter { seen.insert(ExactText($0.path)).inserted }
    self.fills = fills.reduce(into: [:]) { found, item in
      guard item["type"]?.string == type, let field = item["field"]?.string else { return }
      found[ExactText(field)] = item["fill"]?.string.flatMap { Stamp.Kind(rawValue: $0) }
    }
    self.spellings = ColumnSpelling.members(in: spellings, of: type).compactMapValues { try? ColumnSpelling($0) }
    self.types = types
    (recordEncoding, keyEncoding) = (try types.encoding(type), try types.encoding(keyType))
  }

  package var hasUniqueIndex: Bool { indexes.contains(where: \.isUnique) }
  /// The numbers at the start of all its keys in the view, those of its indexes included.
  package var ids: [UInt64] { ([id] + (indexes + droppedIndexes).map(\.id)).sorted() }
  package var fillsKey: Bool { key.contains { fills[ExactText($0.path)] != nil } }

  package func field(_ path: String) throws(FormError) -> Field {
    if let found = fields.first(where: { $0.path.isExactly(path) }) { return found }
    throw FormError("there is no field \(path); the fields are: \(fields.map(\.path).joined(separator: ", "))")
  }

  /// The index with a name. The name of the collection may be left out: `by-type` for `entry-by-type`.
  package func index(_ name: String) -> Index? {
    indexes.first { $0.name.isExactly(name) || $0.fullName.isExactly(name) }
      ?? indexes.first { $0.name.isExactly("\(self.name)-\(name)") }
  }

  // MARK: Forms

  /// A record as it would be stored.
  package func record(_ json: JSON) throws(FormError) -> Value { try types.stored(json, type).value }

  package func key(_ json: JSON) throws(FormError) -> Value { try types.stored(json, keyType).value }

  package func json(_ record: Value) throws(DecodingError) -> JSON { try types.json(record, type) }

  /// The key of a record that may lack other fields.
  package func key(in record: JSON) throws -> JSON { try keyJSON(types.value(record, keyType, isStrict: false)) }

  /// The key fields of a record.
  package func keyJSON(_ record: Value) throws(DecodingError) -> JSON { try types.json(record, keyType) }

  /// The name of a record, by which grants limit their holders: the first field of its key.
  package func name(of record: Value) -> JSON {
    let path = key.first?.path.split(separator: ".") ?? []
    return path.reduce(try? keyJSON(record)) { $0?[String($1)] } ?? .null
  }

  /// Records are the same when these bytes are.
  package func bytes(_ record: Value) throws(EncodingError) -> [UInt8] { try recordEncoding.encode(record) }
  package func record(decoding bytes: [UInt8]) throws(DecodingError) -> Value { try recordEncoding.decode(bytes) }

  /// Keys are the same when these bytes are.
  package func keyBytes(_ record: Value) throws(EncodingError) -> [UInt8] { try keyEncoding.encode(record) }

  package func key(decoding bytes: [UInt8]) throws(DecodingError) -> Value { try keyEncoding.decode(bytes) }

  /// Why nodes refuse a new record although it can be stored, and whether it is too large; nil when they take it.
  package func flaw(of record: Value) -> (text: String, isTooLarge: Bool)? {
    for field in key where field.value(in: record).keySize == 0 { return ("\(name) has no \(field.path)", false) }
    for field in key + indexes.flatMap(\.key) {
      guard let size = field.value(in: record).keySize, size > Self.maximumKeySize else { continue }
      return (
        "field \(field.path) of the \(name) has \(size) bytes, but a field in a "
          + "key or index is limited to \(Self.maximumKeySize)", true
      )
    }
    return nil
  }
}

extension Value {
  fileprivate var keySize: Int? {
    switch self {
    case .string(let text): text.utf8.count
    case .bytes(let bytes): bytes.count
    default: nil
    }
  }
}

extension SchemaTypes {
  /// A value in its encoding, and as all members read it from there.
  package func stored(_ json: JSON, _ type: String) throws(FormError) -> (value: Value, bytes: [UInt8]) {
    let value = try valueToEncode(json, type)
    do {
      let encoding = try encoding(type)
      let bytes = try encoding.encode(value)
      return (try encoding.decode(bytes), bytes)
    } catch {
      throw FormError("\(error)")
    }
  }

  package func json(_ value: Value, _ type: String) throws(DecodingError) -> JSON {
    try json(value, type) { KeyIdentifier.encode($0) }
  }
}

extension JSON {
  /// The members of an object that may have only these.
  package func members(_ known: [String]) throws(FormError) -> JSONObject {
    guard let object else { throw FormError("expected an object with \(known.joined(separator: ", "))") }
    guard let unknown = object.keys.first(where: { !known.containsExactly($0) }) else { return object }
    throw FormError("there is no field \(unknown); the fields are: \(known.joined(separator: ", "))")
  }

  /// Reads a member, and names it in errors; nil when it is missing or null.
  func read<T>(_ name: String, _ body: (JSON) throws(FormError) -> T) throws(FormError) -> T? {
    guard let member = self[name], !member.isNull else { return nil }
    do { return try body(member) } catch { throw error.inside(name) }
  }

  func flag(_ name: String) throws(FormError) -> Bool {
    guard let member = self[name], !member.isNull else { return false }
    guard let flag = member.bool else { throw FormError("expected true or false").inside(name) }
    return flag
  }
}
