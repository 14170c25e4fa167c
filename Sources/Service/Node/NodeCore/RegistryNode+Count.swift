import Autobase
import Corestore
package import Definitions
import HyperDB
package import Hypercore
import IndexEncoder
import Registry

extension RegistryNode {
  /// The number of entries of a registry; in any other database, the number of records in all collections.
  ///
  /// - Throws: `LogError` while blocks of the view are missing.
  public func entryCount() throws -> Int {
    let counts = try recordCounts()
    return counts.first(where: \.collection.isEntries)?.count ?? counts.reduce(0) { $0 + $1.count }
  }

  /// The number of records of each collection.
  ///
  /// - Throws: `LogError` while blocks of the view are missing.
  package func recordCounts() throws -> [(collection: RecordCollection, count: Int)] { try recordCounts(lag: .max) }

  /// The number of records of each collection, except large ones that the running node is still counting in slices.
  package func recordCountsAtOnce() throws -> [(collection: RecordCollection, count: Int)] {
    try recordCounts(lag: 65_536)
  }

  /// - Parameter lag: by how many blocks a stored count may be behind the signed view.
  private func recordCounts(lag: UInt64) throws -> [(collection: RecordCollection, count: Int)] {
    try store.read {
      let (log, database) = (try viewLog(), try records.database())
      let signedLength = try base.view(RegistryView.name).signedLength
      let many = 8_192
      let schema = try records.definition().database
      return try definition().collections.compactMap { collection -> (collection: RecordCollection, count: Int)? in
        let known = try EntryCount(of: schema.countName(of: collection.fullName), storedWith: log)
        if signedLength - min(signedLength, known?.length ?? 0) <= lag {
          return (collection, try EntryCount.count(collection.fullName, in: database, from: known))
        }
        // A collection that is new in a large database has no count yet, and few records.
        var all = try database.find(collection.fullName)
        let count = try all.skip(many)
        return count < many ? (collection, count) : nil
      }
    }
  }

  package func viewLog() throws -> Hypercore {
    try store.get(key: base.view(RegistryView.name).key, isReadOnly: store.isReadOnly)
  }
}
