import Autobase
import ByteCoding
package import Conflicts
import Glibc
import HypercoreCrypto
import RegistryNode

/// A ``HistoryHold``, with what a person needs to end it.
package struct CompactionHold {
  package let hold: HistoryHold
  /// The name of the member, or else its key; empty for conflicts.
  package let memberName: String
}

/// Finds what keeps a node from deleting its history before a state (docs/internals/adr/0069).
struct CompactionHolds {
  /// Long enough for a member to send a heartbeat, or to count as silent.
  private static let patience = Duration.milliseconds(CardExchange.Settings().silenceMilliseconds + 2_000)

  private let node: RegistryNode
  private let directory: String
  private let start = ContinuousClock.now

  init(_ node: RegistryNode, directory: String) { (self.node, self.directory) = (node, directory) }

  /// The conflicts that no member can end hold nothing back, since they would do so for ever.
  var canEndConflicts: Bool { get throws { try node.look { try FeatureGate(node).doubtAboutResolve() == nil } } }

  /// The holds on states before a length of the view.
  ///
  /// - Parameter waits: whether to give a member that is not silent some time to send a heartbeat, and to get its writes signed.
  func all(before length: UInt64, waits: Bool) throws -> [CompactionHold] {
    var index = ConflictIndex.read(in: directory)
    while true {
      let nodes = LiveStatus.ask(directory: directory, timeoutMilliseconds: 2_000).status?.nodes ?? []
      // A member still counts as up for some seconds after it was cut off.
      let elapsed = ContinuousClock.now - start
      let heard = nodes.filter { $0.server != nil && $0.silence.map { .milliseconds($0) < elapsed } == true }.map(\.key)
      // An indexer's first act is a vote, so one without a log entry is still downloading, or has never started.
      let joining = try node.look {
        try node.base.info.pendingIndexers.filter { try node.base.member($0)?.length == 0 }
      }
      func isUp(_ member: Fixed32) -> Bool { member == node.localKey || (heard + joining).contains(member) }
      let search = HoldSearch(try StoredSignedOrder(node.store, node.look { try StoredSignedOrder.Extent(node.base) }))
      let found = try search.holdsOfConflicts(&index, isUp: isUp) + search.holdsOfMembers(isUp: isUp)
      let holds = found.filter { $0.viewLength < length }
      let mayShrink = holds.contains { hold in
        guard case .member(let key, _) = hold.cause else { return false }
        return nodes.contains { $0.key == key && $0.server != nil && $0.presence != .silent }
      }
      if waits, mayShrink, elapsed < Self.patience {
        LiveStatus.requestVotes(directory: directory)
        usleep(200_000)
        continue
      }
      return try holds.map { hold in
        guard case .member(let key, _) = hold.cause else { return CompactionHold(hold: hold, memberName: "") }
        return CompactionHold(
          hold: hold, memberName: try node.card(of: key)?.name.description ?? KeyIdentifier.encode(key))
      }
    }
  }
}
