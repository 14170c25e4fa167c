import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import JSON
import RegistryNode
import ToolKit

/// How far the nodes of a database have followed its change to private, as their heartbeats show at one node. Members that
/// send no heartbeats do not count.
struct Closing {
  private let privacy: Privacy
  private let isRunning: Bool
  /// The members and read-only nodes that are not known to have closed.
  private let open: [LiveStatus.Node]
  private let members: Set<Fixed32>
  /// Whether most indexers have closed. Otherwise the others may well be running, and this node may be cut off from them.
  private let hasMajority: Bool

  private init(at node: RegistryNode, _ live: LiveStatus?, isRunning: Bool) throws {
    let (own, plain) = (try node.privacy(), try node.membersIgnoringPrivacy(live))
    let members = Set(try node.members().filter { !$0.member.isRemoved }.map(\.key)).subtracting(plain)
    let nodes = try live?.nodes ?? members.map { LiveStatus.Node(key: $0, card: try node.card(of: $0)) }
    let unconfirmed = try nodes.filter { other in
      // A stopped node has the setting when it starts.
      if other.key == node.localKey { return isRunning && (live?.nodes == nil || other.isPrivate != true) }
      guard members.contains(other.key) else { return other.isPrivate == false }
      // A member that was private before may have turned public since, and only a stored card has the change count.
      return try other.presence != .up || node.card(of: other.key)?.contact?.privacy != own
    }
    // A member that went down while it was private is closed. But a member that this node has not heard of since its own
    // start may be running elsewhere, and may have become public, so that member does not count for the majority.
    let downAndPrivate = unconfirmed.filter { $0.presence == .silent && $0.isPrivate == true }
    let seenToClose = Set(downAndPrivate.filter { $0.silence != nil }.map(\.key))
    let indexers = node.base.activeIndexers.filter(members.contains)
    let closedCount = indexers.count { key in seenToClose.contains(key) || !unconfirmed.contains { $0.key == key } }
    hasMajority = indexers.isEmpty || closedCount > indexers.count / 2
    let closed = hasMajority ? Set(downAndPrivate.map(\.key)) : seenToClose
    open = unconfirmed.filter { !closed.contains($0.key) }
    (privacy, self.isRunning, self.members) = (own, isRunning, members)
  }

  /// Waits until all nodes that are up have closed, or the time is over.
  static func awaited(by change: SettingChange) throws -> Closing {
    var patience = try change.deadline()
    while true {
      let live = LiveStatus.ask(directory: try change.directory).status
      let isRunning = NodeLock.holder(directory: try change.directory) != nil
      let closing = try change.read { try Closing(at: $0, live, isRunning: isRunning) }
      let mayChange = !closing.hasMajority || closing.open.contains { $0.presence != .silent }
      guard isRunning, closing.privacy.isPrivate, mayChange, patience.wait() else { return closing }
    }
  }

  func json(_ options: OutputOptions) -> JSON {
    .array(open.map { ["key": .string(options.text($0.key)), "name": $0.name.map { .string($0) } ?? .null] })
  }

  /// Warns of the nodes that have not closed, and fails if a running member may be among them.
  func require(_ options: OutputOptions) throws(ToolError) {
    func names(_ nodes: [LiveStatus.Node]) -> String {
      nodes.map { $0.name ?? options.text($0.key) }.sorted().joined(separator: ", ")
    }
    guard privacy.isPrivate else {
      throw ToolError(
        .refused, "the database is still public, because a later choice at another member has arrived meanwhile",
        hint: "run this command again")
    }
    let (late, readers) = (open.filter { members.contains($0.key) }, open.filter { !members.contains($0.key) })
    if !readers.isEmpty {
      Messages.warning(
        "these nodes are no members and have not closed, so they may pass on what they have fetched: \(names(readers))")
    }
    guard !late.isEmpty else { return }
    guard hasMajority, late.allSatisfy({ $0.presence == .silent }) else {
      let doubt =
        late.allSatisfy { $0.isPrivate == true }
        ? "have not confirmed it; they were private when this node last heard of them"
        : "may still let anyone read the database"
      throw ToolError(
        .temporary, "the setting is stored, but these members \(doubt): \(names(late))",
        hint: isRunning
          ? "run this command again when \(here: "registry-admin status") shows them as up, or run it at each of them"
          : "no node is running on this store: start it and run this command again, or run it at a member that is up")
    }
    Messages.warning(
      "these members are down, and let anyone read the database until they reach another member: \(names(late))")
  }
}
