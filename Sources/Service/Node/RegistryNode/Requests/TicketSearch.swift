import Autobase
import Registry

/// Finds the log entries of idempotent writes, so that a repeat gets the first attempt's ticket and appends nothing.
struct TicketSearch {
  /// The writes of the atomic batches that were read so far. Writes that came together are mostly repeated together.
  private var tickets: [WriteID: Ticket] = [:]

  /// Nil if the log entry is not stored.
  mutating func ticket(of id: WriteID, at node: RegistryNode) throws -> Ticket? {
    var (records, search) = (node.records, BatchSearch(node.base))
    let definition = try records.definition()
    while tickets[id] == nil {
      var seen = IdempotencyTable(records)
      guard let block = try seen.lastBlock(near: id), let batch = try search.batch(ofBlock: block) else { break }
      for (entry, value) in node.base.storedValues(endingWith: batch.lastEntry) {
        for other in definition.writeIDs(in: value) { tickets[other] = Ticket(writer: entry.key, length: entry.length) }
      }
      records = try node.records.signed(batch.blocks.lowerBound)
    }
    return tickets[id]
  }
}

extension Definition {
  /// The ids of the writes in an operation.
  func writeIDs(in message: [UInt8]) -> [WriteID] {
    guard case .once(let once)? = try? operation(message) else { return [] }
    return once.writes.map { WriteID(series: once.series, number: $0.number) }
  }
}
