import Autobase
import JSON
import Registry

extension RegistryService {
  /// Answers the method `outcome`, once the place of the write is signed.
  func decision(about ticket: Ticket, for state: CallState) throws -> [UInt8] {
    try state.follow(ticket) { try indexersSignAllValues() }
    guard try state.confirmsWrites(at: node) else { throw Wait.signature(isStored: true) }
    if let refusal = try node.records.refusal(of: ticket) {
      throw try FailureLog(log: node.base.local).explain(refusal, of: ticket)
    }
    if try node.records.mayHaveForgotten(ticket) {
      throw RegistryFailure.refused(
        "The outcome is unknown: the write is so old that a compaction may have deleted the note of its refusal",
        .fateUnknown)
    }
    guard let reply = try Replies(node.records).reply(of: ticket) ?? replyWithoutNote(ticket) else {
      return Array("{}".utf8)
    }
    return Decision(reply: try node.records.definition().json(reply: reply)).bytes
  }

  /// The view has no note about a write that held, and none about one that was skipped. Throws unless it held.
  private func replyWithoutNote(_ ticket: Ticket) throws -> [UInt8]? {
    let entry = Checkout(key: ticket.writer, length: ticket.length)
    let fate = try node.base.fate(of: entry)
    if fate == .applied { return nil }
    // Another attempt under the same id may have counted.
    if let ids = try node.base.storedValue(of: entry).map(node.records.definition().writeIDs), let id = ids.first {
      var seen = IdempotencyTable(try records(.signed))
      switch try seen.outcome(of: id) {
      case .held: return try seen.reply(of: id)
      case .refused(let refusal): throw refusal
      case nil: break
      }
    }
    throw fate == .skipped
      ? RegistryFailure.refused(
        "The write had no effect: in the common order of all logs, it comes at a "
          + "place where the node that accepted it was not a member",
        .ignored)
      : RegistryFailure.refused(
        "The outcome is unknown: this node lacks the history to check whether the node that accepted the write "
          + "was still a member. If it was, the write took effect. Ask a node that keeps more history", .fateUnknown)
  }
}
