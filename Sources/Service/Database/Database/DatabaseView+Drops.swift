package import ByteCoding
package import Definitions
package import Hyperbee
import Hypercore
import HypercoreCrypto
import IndexEncoder

/// The operation `drop` (docs/reference/formats/databases.md §10.13).
extension DatabaseView {
  /// - Returns: false if the new definition drops nothing.
  func drop(from old: Definition, by new: Definition, ifRecords hash: [UInt8]) throws -> Bool {
    guard old.isRegistry == new.isRegistry,
      let collection = new.droppedCollections.first(where: { old.collections.map(\.id).contains($0.id) })
    else { return false }
    guard try hash.isEmpty || hash == self.hash(of: collection).bytes else {
      throw WriteRefusal(.conditionFailed, "0")
    }
    try setNote("dropped/\(collection.id)", Array("\(bee.log.length)".utf8))
    try setDefinition(new)
    for id in collection.ids { try setReindexed(id, []) }
    return true
  }

  /// A hash of all records of a collection, by which a drop tells that they are unchanged.
  package func hash(of collection: RecordCollection) throws -> Fixed32 {
    try bee.log.reading {
      var (hash, entries) = (Fixed32(), try bee.range(Self.keys(of: collection.id)))
      while let entry = try entries.next() { hash = Blake2b.hash([hash.bytes, entry.key, entry.value ?? []]) }
      return hash
    }
  }

  /// The length of the last state that has a collection; nil unless it was dropped in this view.
  package static func lastLength(of collection: RecordCollection, in bee: Hyperbee) throws -> UInt64? {
    try bee.get(key("dropped/\(collection.id)"))?.value.flatMap { UInt64(String(decoding: $0, as: UTF8.self)) }
  }

  /// The length before the first drop that is not signed yet; nil if there is none.
  ///
  /// Followers read up to there, by the definition of that state: another order may still refuse the drop.
  package static func lengthBeforeDrop(of definition: Definition, in bee: Hyperbee, signed: UInt64) throws -> UInt64? {
    guard signed < bee.log.length else { return nil }
    return try definition.droppedCollections.compactMap { try lastLength(of: $0, in: bee) }.filter { $0 >= signed }
      .min()
  }

  /// Whether the name of a collection meant another one, which is dropped, when the log had this length.
  package func hadPredecessor(of collection: RecordCollection, at length: UInt64) throws -> Bool {
    try storedDefinition(at: length).collection(collection.fullName).map { $0.id != collection.id } ?? false
  }

  /// The dropped collections whose records `reindex` has not all deleted yet.
  package func unerasedCollections() throws -> [RecordCollection] {
    try definition().droppedCollections.filter { try $0.ids.contains { try reindexed($0) != nil } }
  }

  /// The keys of a collection or an index. Ids take one byte.
  static func keys(of id: UInt64) -> KeyRange { KeyRange(gte: [UInt8(clamping: id)], lt: [UInt8(clamping: id + 1)]) }
}
