public import ByteCoding
public import HyperDB
public import Hypercore

/// The number of records of a collection at one length of the view, which the node keeps beside the log.
///
/// Counting reads all tree nodes of the database. From a known number, it reads only those that have changed since, and
/// none in the process that has applied the changes, whose bee has counted along. The hash of the Merkle tree tells whether
/// the log still begins with the blocks that were counted.
public struct EntryCount: Sendable, Hashable {
  /// The collection that is counted when none is named.
  public static let collection = "@registry/entry"

  /// The length of the view.
  public let length: UInt64
  /// The number of entries at that length.
  public let count: Int
  private let treeHash: Fixed32

  /// Reads the number that is stored with a view, if it is still valid.
  ///
  /// - Parameter collection: a full name.
  public init?(of collection: String = EntryCount.collection, storedWith view: Hypercore) throws {
    guard let bytes = try view.userData(Self.userDataKey(collection)), let stored = try? Self(decoding: bytes) else {
      return nil
    }
    guard stored.length <= view.length, try !view.cut().lacks(stateAt: stored.length),
      try view.treeHash(at: stored.length) == stored.treeHash
    else { return nil }
    self = stored
  }

  /// Notes the number of entries at a length of the view.
  public init(count: Int, at length: UInt64, of view: Hypercore) throws {
    self.count = count
    self.length = length
    treeHash = try view.treeHash(at: length)
  }

  /// The number of entries in a database over the view, counted from a known number unless that is newer.
  public static func count(
    _ collection: String = EntryCount.collection, in database: HyperDB, from known: EntryCount?
  ) throws -> Int {
    // Counting from a known number takes memory for each tree node that has changed since.
    guard let known, known.length <= database.version, database.version - known.length <= 1 << 20 else {
      return try database.count(collection)
    }
    return try database.count(collection, since: (known.length, known.count))
  }

  /// Stores the number with the view. Peers never see it.
  public func store(of collection: String = EntryCount.collection, with view: Hypercore) throws {
    try view.setUserData(Self.userDataKey(collection), encoded())
  }

  private static func userDataKey(_ collection: String) -> String {
    collection == Self.collection ? "registry/count" : "registry/count/\(collection)"
  }
}

extension DatabaseSchema {
  /// The name under which the count of a collection is stored. One that follows a dropped one must not find the count of that.
  package func countName(of collection: String) -> String {
    let entries = definition.entries
    guard entries.contains(where: { $0.fullName.hasPrefix(collection + "~") }),
      let id = entries.first(where: { $0.fullName == collection })?.id
    else { return collection }
    return "\(collection)~\(id)"
  }
}

extension EntryCount: CompactEncodable, CompactDecodable {
  public func measure(_ size: inout Size) {
    size.uint(length)
    size.uint(UInt64(count))
    size.fixed32()
  }

  public func encode(into writer: inout Writer) {
    writer.uint(length)
    writer.uint(UInt64(count))
    writer.fixed32(treeHash)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    length = try reader.uint()
    count = Int(clamping: try reader.uint())
    treeHash = try reader.fixed32()
  }
}
