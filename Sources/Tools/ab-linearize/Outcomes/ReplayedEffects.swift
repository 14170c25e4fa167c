import Autobase
import ByteCoding
import Conflicts
import Hypercore
import Registry
import RegistryToolKit
import StoreToolKit
import ToolKit

/// The effects of an order that comes without its view: it is applied in memory, as `hdb-view apply` would.
final class ReplayedEffects: OrderEffects {
  let view: DatabaseView
  private let log: OverlaidLog
  private let rule: DatabaseRule
  private let host: MembershipHost
  /// For the log entries that the view has from the start.
  private let early: (state: SignedStart.State, effects: RecordedEffects)?
  private let lacksState: Bool
  private var doubt: String?
  /// The states before the batches whose places can change.
  private var marks: [(place: UInt64, length: UInt64, members: AppliedMembers, doubt: String?)] = []

  /// - Parameter isKnown: whether the order is that of the nodes.
  init(_ logs: OpenLogs, isKnown: Bool) throws {
    log = OverlaidLog(logs.start?.view ?? MemoryLog())
    view = DatabaseView(log, initial: .registry)
    rule = DatabaseRule(programs: (try? logs.sources.location.resolve()).map { StorePrograms(ofStore: $0.path) })
    host = MembershipHost(logs.start.map { AppliedMembers($0.applied) } ?? AppliedMembers())
    early = logs.start.map { [view] in ($0.applied, RecordedEffects($0, view: view)) }
    lacksState = logs.lacksState
    doubt =
      isKnown
      ? nil : "these logs do not show who the indexers are, so the nodes may have ordered the log entries differently"
  }

  var members: Set<Fixed32> { host.membership.members }

  /// Forgets the way back to places that have become final.
  func settle(_ count: UInt64) { marks.removeFirst(marks.prefix { $0.place < count }.count) }

  /// Undoes the batches from a place on.
  func truncate(to place: UInt64) throws {
    guard let index = marks.firstIndex(where: { $0.place >= place }) else { return }
    try log.truncate(to: marks[index].length)
    (host.membership, doubt) = (marks[index].members, marks[index].doubt)
    marks.removeSubrange(index...)
  }

  func next(_ batch: [OrderPlace]) -> BatchEffect {
    if lacksState {
      return .unknown(
        because: "the copied logs lack their oldest log entries, and the records "
          + "that those log entries produced are missing, too")
    }
    if let early, early.state.includes(batch[0].node) { return early.effects.next(batch) }
    let (start, isFounding) = (log.length, host.membership.known.isEmpty)
    if !batch[0].isIndexed { marks.append((batch[0].index, start, host.membership, doubt)) }
    guard host.membership.link(batch[0].node.key) else { return .skipped }
    for place in batch {
      guard let value = place.value else { continue }
      let origin = DatabaseRule.Origin(Ticket(place.node), isFirst: isFounding && place.node.length == 1)
      // Members and writes without conditions do not depend on the records, so it is worth going on.
      do { try rule.apply(value, from: origin, to: view, host: host) } catch {
        doubt = doubt ?? "the log entry at place \(place.index) cannot be applied here: \(error)"
      }
    }
    return .applied(blocks: start..<log.length, doubt: doubt)
  }
}
