package import CompactEncoding
package import Definitions
package import HyperDB
package import JSON

/// Finds the answer to a list in parts, between which the node answers its other callers.
package protocol ListScan: Sendable {
  /// - Parameter work: how much this part may do, in the unit of ``RecordScan``.
  /// - Returns: the answer, with `next` if it goes on; nil when the work is used up before.
  mutating func answer(in database: HyperDB, work: inout Int, where isWanted: (Value) -> Bool) throws -> JSON?
}

extension RecordScan: ListScan {
  package mutating func answer(in database: HyperDB, work: inout Int, where isWanted: (Value) -> Bool) throws -> JSON? {
    try advance(in: database, work: &work, where: isWanted)?.json(for: query)
  }
}

extension RecordQuery {
  package func records(in database: HyperDB) throws -> RecordIterator {
    try database.find(index?.fullName ?? collection.fullName, bounds, reverse: reverse)
  }
}
