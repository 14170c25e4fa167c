public import CompactEncoding
import Definitions

/// An operation of the registry, as a writer appends it to its log: `uint` id ‖ request.
///
/// | id | name | request |
/// |---|---|---|
/// | 0 | `@registry/add-writer` | ``WriterKey`` |
/// | 1 | `@registry/put-entry` | ``Entry`` |
/// | 2 | `@registry/remove-writer` | ``WriterKey`` |
/// | 3 | `@registry/delete-entry` | ``EntryName`` |
///
/// Operation 4, `@registry/replace-indexers`, has a type of its own: ``IndexerReplacement``.
public enum RegistryOperation: Sendable, Hashable {
  /// Makes a key a writer and an indexer.
  case addWriter(WriterKey)
  /// Inserts or replaces the entry of a name.
  case putEntry(Entry)
  case removeWriter(WriterKey)
  case deleteEntry(EntryName)

  /// The ids of all operations, including ``IndexerReplacement`` and the others that every database has.
  public static let ids: [UInt64] =
    ([1, 3] + DatabaseOperation.Common.allCases.map(\.rawValue) + ModelOperation.Kind.allCases.map(\.rawValue)).sorted()

  /// The number at the start of the message.
  public var id: UInt64 {
    switch self {
    case .addWriter: 0
    case .putEntry: 1
    case .removeWriter: 2
    case .deleteEntry: 3
    }
  }
}

extension RegistryOperation: CompactEncodable, CompactDecodable {
  private var request: any CompactEncodable {
    switch self {
    case .addWriter(let key), .removeWriter(let key): key
    case .putEntry(let entry): entry
    case .deleteEntry(let name): name
    }
  }

  /// Writes the operation.
  public func encode(into writer: inout Writer) {
    writer.uint(id)
    request.encode(into: &writer)
  }

  /// Reads an operation.
  ///
  /// - Throws: `unknown` for an id that is not in the table above.
  public init(from reader: inout Reader) throws(DecodingError) {
    let id = try reader.uint()
    switch id {
    case 0: self = .addWriter(try reader.value())
    case 1: self = .putEntry(try reader.value())
    case 2: self = .removeWriter(try reader.value())
    case 3: self = .deleteEntry(try reader.value())
    default: throw .unknown(what: "operation", value: id)
    }
  }
}
