import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore

/// What the indexers of a base have signed, by copies of its system core and views. That needs no knowledge of its program.
struct CopiedState {
  private let system: Checkout
  private let info: SystemInfo
  private let members: [Fixed32: Member]

  /// Nil unless the logs have that system core.
  init?(_ logs: OpenLogs, system key: Fixed32, of base: Fixed32) {
    guard let length = try? logs.storedLog(key)?.length, let state = try? logs.system(key, of: base)?.state() else {
      return nil
    }
    (system, info, members) = (Checkout(key: key, length: length), state.info, state.members)
  }

  /// Whether members have written or seen values that are not final. Nobody waits for those of other writers.
  func hasOpenValues(in order: OrderHistory, _ logs: [WriterMessages]) -> Bool {
    var lengths = members.mapValues(\.length)
    for log in logs where members[log.key]?.isRemoved == false { lengths[log.key] = UInt64(log.messages.count) }
    var before: [Fixed32: UInt64] = [:]
    while exchange(&before, with: lengths) != lengths {
      for log in logs {
        let read = Int(clamping: before[log.key] ?? 0)
        for head in log.messages.prefix(read).flatMap(\.heads) {
          lengths[head.key] = max(lengths[head.key] ?? 0, head.length)
        }
      }
    }
    return order.entries[order.indexedCount...].contains {
      $0.valueLength != nil && $0.node.length <= lengths[$0.node.key] ?? 0
    }
  }

  /// Adds the members and views to the status of an order, and returns what the copies lack.
  func complete(_ status: inout AutobaseStatus, _ messages: [WriterMessages], _ logs: OpenLogs) throws -> [MoreWait] {
    status.info = info
    var waits: [MoreWait] = []
    var isSigned = true
    for (index, writer) in status.writers.enumerated() {
      status.writers[index].member = members[writer.key]
      status.writers[index].isPendingIndexer = info.pendingIndexers.contains(writer.key)
      let final = messages.first { $0.key == writer.key }?.messages.prefix(Int(clamping: writer.indexedLength)) ?? []
      // The entries of removed writers get a place, but no state counts them.
      guard let member = members[writer.key], !member.isRemoved else { continue }
      if final.dropFirst(Int(clamping: member.length)).contains(where: { $0.value != nil }) { isSigned = false }
    }
    for (key, member) in members.sorted(by: { $0.key < $1.key }) {
      guard member.length > status.writers.first(where: { $0.key == key })?.length ?? 0 else { continue }
      waits.append(.copy(of: key, upTo: member.length, base: status.key))
    }
    if !isSigned { waits.append(.signedState(base: status.key)) }
    // The system core lists the views by their place, without names.
    for (name, view) in info.views.enumerated().map({ ("#\($0)", $1) }) + [("_system", system)] {
      let log = try logs.storedLog(view.key)
      let stored =
        (log as? Hypercore).map { min($0.contiguousLength, view.length) } ?? min(log?.length ?? 0, view.length)
      status.views.append(AutobaseStatus.View(name: name, signed: view, storedLength: stored))
      if stored < view.length { waits.append(.copy(of: view.key, upTo: view.length, base: status.key)) }
    }
    return waits
  }
}
