import AutobaseOrder
import ByteCoding
import Database
import HypercoreCrypto

/// Finds what a node wrote after one of its writes, before that node could know that the order would refuse the write.
///
/// A site may sell an order and then delete it. If the sale is refused, the deletion finds no record and changes nothing, so
/// the records do not show that a repair of the sale would undo the deletion. The node's log shows it.
struct OwnLaterWrites {
  private struct Scan {
    /// The length of the log up to which the entries were read.
    var length: UInt64 = 0
    /// For each record and path, the last entry that has held and has set that path.
    var assignments: [[UInt8]: [FieldPath: UInt64]] = [:]
  }

  private let order: any SignedOrder
  private var scans: [Fixed32: Scan] = [:]

  init(_ order: any SignedOrder) { self.order = order }

  /// Whether the node of a refused write has afterwards set a field that the write sets or adds to.
  ///
  /// Ask about the writes of a node in their order, since each search goes on from the search before.
  ///
  /// - Parameter ordered: the log entries up to the refused write in the signed order.
  mutating func overwrite(_ write: LoggedWrite, ordered: VectorClock) throws -> Bool {
    let writer = write.node.key
    var scan = scans.removeValue(forKey: writer) ?? Scan()
    scan.length = max(scan.length, write.node.length)
    try extend(&scan, of: writer, ordered: ordered)
    scans[writer] = scan
    return try (write.changes ?? []).contains { change in
      let later = try (scan.assignments[change.target()] ?? [:]).filter { $0.value > write.node.length }
      let paths = change.blindPaths + change.summedFields.map { [ExactText($0)] }
      return !RecordEffect.overlap(paths, Array(later.keys)).isEmpty
    }
  }

  /// Reads on until the log ends, or until an entry has seen a later part of the order.
  private func extend(_ scan: inout Scan, of writer: Fixed32, ordered: VectorClock) throws {
    let definition = try order.view.definition()
    while case let entry = Checkout(key: writer, length: scan.length + 1),
      let message = try ifStored({ try order.message(entry) }),
      message.heads.allSatisfy({ $0.key == writer || ordered.includes($0) })
    {
      scan.length = entry.length
      // A later write that was refused, too, comes back after the earlier write, and so builds on it.
      guard message.value != nil, try order.view.refusal(of: Ticket(entry)) == nil else { continue }
      for change in LoggedWrite.all(in: [(entry, message.value)], definition).flatMap({ $0.changes ?? [] }) {
        let paths = change.kind == .patch ? change.overwrittenPaths.map { $0.map { ExactText($0) } } : [[]]
        for path in paths { try scan.assignments[change.target(), default: [:]][path] = entry.length }
      }
    }
  }
}
