import Autobase
import AutobaseClassic
import ByteCoding
import Hyperbee
import Hypercore

/// What the indexers of a base have signed, by copies of its system core and views. That needs no knowledge of its program.
struct CopiedState {
  private let system: Checkout
  private let info: SystemInfo
  private let members: [Fixed32: Member]

  /// The signed state of a system core; nil if the logs do not include that core.
  init?(_ logs: OpenLogs, system key: Fixed32, of base: Fixed32) {
    // A copy that cannot be read tells nothing, and the status then says that the views are unknown.
    guard let copy = try? logs.system(key, of: base), let state = try? copy.state(knowing: logs.inputs.map(\.key))
    else {
      return nil
    }
    system = Checkout(key: key, length: copy.length)
    info = state.info
    members = state.members
  }

  /// Whether members have written or seen values that are not final. Nobody waits for those of other writers.
  func hasOpenValues(in order: OrderHistory) -> Bool {
    var lengths = members.mapValues { $0.isRemoved ? $0.length : .max }
    // A log entry comes after all that it has seen, so one pass from the end finds everything that members have seen.
    for entry in order.entries[order.indexedCount...].reversed() where entry.node.length <= lengths[entry.node.key] ?? 0
    {
      for head in entry.heads { lengths[head.key] = max(lengths[head.key] ?? 0, head.length) }
    }
    return order.entries[order.indexedCount...].contains {
      $0.valueLength != nil && $0.node.length <= lengths[$0.node.key] ?? 0
    }
  }

  /// Adds the members and views to the status of an order, and returns what the copies lack.
  func complete(_ status: inout AutobaseStatus, _ order: OrderHistory, _ logs: OpenLogs) throws -> [MoreWait] {
    status.info = info
    var waits: [MoreWait] = []
    for (index, writer) in status.writers.enumerated() {
      status.writers[index].member = members[writer.key]
      status.writers[index].isPendingIndexer = info.pendingIndexers.contains(writer.key)
    }
    let isSigned = order.entries[..<order.indexedCount].allSatisfy { entry in
      // The entries of removed writers get a place, but no state counts them.
      guard entry.valueLength != nil, let member = members[entry.node.key], !member.isRemoved else { return true }
      return entry.node.length <= member.length
    }
    for (key, member) in members.sorted(by: { $0.key < $1.key }) {
      guard member.length > status.writers.first(where: { $0.key == key })?.length ?? 0 else { continue }
      waits.append(.copy(of: key, upTo: member.length, base: status.key))
    }
    if !isSigned { waits.append(.signedState(base: status.key)) }
    // The system core lists the views by their place, without names.
    for (name, view) in info.views.enumerated().map({ ("#\($0)", $1) }) + [("_system", system)] {
      let log = try logs.storedLog(view.key)
      let whole = try (log as? Hypercore).map { try wholeLength(of: $0) } ?? log?.length ?? 0
      let stored = min(whole, view.length)
      status.views.append(AutobaseStatus.View(name: name, signed: view, storedLength: stored))
      if stored < view.length { waits.append(.copy(of: view.key, upTo: view.length, base: status.key)) }
    }
    return waits
  }

  /// The length up to which a view has no gap. The header of a B-tree holds no data, and may be missing.
  private func wholeLength(of view: Hypercore) throws -> UInt64 {
    let lacksOnlyHeader = try view.contiguousLength == 0 && view.length > 1 && view.has(1..<view.length)
    return try lacksOnlyHeader && (view.key == system.key || Hyperbee.holdsTree(view))
      ? view.length : view.contiguousLength
  }
}
