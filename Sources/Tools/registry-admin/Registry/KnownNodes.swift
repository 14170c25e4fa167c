import Autobase
import CompactEncoding
import Corestore
import HypercoreCrypto
import RegistryNode
import ToolKit

/// The names of a registry's nodes, and which of them are up according to the running node. Without a running node,
/// the names come from the store, and it is unknown which nodes are up.
struct KnownNodes {
  let isMeasured: Bool
  private var names = NamesByKey()
  private var nodes: [Fixed32: LiveStatus.Node] = [:]
  private var addresses: [Fixed32: String] = [:]
  private let writers: [Fixed32]
  private let removed: Set<Fixed32>
  /// Includes the node's own name before it has written a card.
  let storedNames: [Fixed32: String]
  private let localKey: Fixed32?
  private let live: LiveStatus?

  /// - Parameter live: the answer of the running node; nil when there is none.
  init(_ node: RegistryNode, _ live: LiveStatus?) throws {
    (localKey, self.live) = (node.localKey, live)
    isMeasured = live?.nodes != nil
    (writers, storedNames) = (try node.base.writers(), try StoredNodeNames.all(of: node))
    // Members can be unreadable while blocks are missing. A removed one then only shares its name with its successor.
    removed = Set(((try? node.members()) ?? []).filter(\.member.isRemoved).map(\.key))
    for writer in writers {
      guard let card = try node.card(of: writer) else { continue }
      names.add(card)
      addresses[writer] = card.contact?.addresses.first
      nodes[writer] = LiveStatus.Node(key: writer, card: card)
    }
    for var node in live?.nodes ?? [] {
      node.tools = nodes[node.key]?.tools
      nodes[node.key] = node
      if let name = node.name { names.add(name, for: [node.key, node.server].compactMap(\.self)) }
    }
  }

  /// A text with the names of nodes after their keys.
  func beside(_ text: String) -> String { names.beside(text) }

  func shortNames(_ options: OutputOptions) -> ShortNames {
    let known = Set(writers + nodes.keys + storedNames.keys).map { key in
      var node = nodes[key] ?? LiveStatus.Node(key: key, card: nil)
      node.name = node.name ?? storedNames[key]
      return node
    }
    return ShortNames(known, removed: removed, options)
  }

  /// The first address in a member's last heartbeat; nil if it advertises none.
  func address(_ key: Fixed32) -> String? { addresses[key] }

  /// The server key in a node's last heartbeat.
  func server(_ key: Fixed32) -> Fixed32? { nodes[key]?.server }

  /// Whether a heartbeat names this key as that of a node's server or tools.
  func isCallerKey(_ key: Fixed32) -> Bool { nodes.values.contains { $0.server == key || $0.tools == key } }

  /// The name of a node; nil when it sent none.
  func name(_ key: Fixed32) -> String? { nodes[key]?.name }

  /// The release in a node's last heartbeat, such as `0.6.0`, or the whole name of another program. Nil without a heartbeat.
  func release(_ key: Fixed32) -> String? {
    let prefix = "hypertools "
    return nodes[key]?.software.map { $0.hasPrefix(prefix) ? String($0.dropFirst(prefix.count)) : $0 }
  }

  func check(at node: RegistryNode) -> MemberCheck {
    var check = MemberCheck(node) { nodes[$0] }
    check.isSilent = { presence($0) == .silent }
    check.heardNodes = { Array(nodes.values) }
    check.onUnknownCopies = {
      Messages.warning(
        "cannot check whether the member to be removed holds the only copy of some "
          + "model's files, because this node lacks blocks of the view")
    }
    return check
  }

  /// Whether a member has `--backup`, and neither its successor nor another member does.
  func backupsEnd(with lost: Fixed32, successor: Fixed32? = nil, at node: RegistryNode) throws -> Bool {
    let makers = try nodes.values.filter(\.makesBackups).map(\.key).filter {
      try $0 == successor || node.presentMember($0) != nil
    }
    return makers == [lost]
  }

  func warnOfEndingBackups(with lost: Fixed32, _ options: OutputOptions) {
    Messages.warning(ClusterBackupStatus.warning(ofRemoving: beside(options.text(lost))))
    Messages.hint(QuotedCommand.aimingAll(in: ClusterBackupStatus.remedy, at: .here))
  }

  /// Warns if the cluster cannot do without a running member that leaves it.
  ///
  /// - Parameter indexerSets: the indexers that remain, and before them the present ones if the removal is not final yet.
  func warnOfStopping(_ key: Fixed32, indexerSets: [[Fixed32]], _ options: OutputOptions) {
    guard var live, presence(key) == .up else { return }
    // `MemberCheck` has read the replicas in the view, or has warned that it cannot.
    live.lastReplicas = live.lastReplicas ?? [:]
    for objection in StopCheck(live, at: localKey, indexerSets: indexerSets).objections(to: key) {
      Messages.warning(
        "do not stop the node \(beside(options.text(key))) yet, because the cluster still needs it: \(objection)")
    }
  }

  /// The warnings about members that may not be able to follow a change of the indexers.
  ///
  /// - Parameter leaving: a member that need not follow.
  func roomWarnings(at node: RegistryNode, except leaving: Fixed32?, _ options: OutputOptions) throws -> [String] {
    try check(at: node).membersWithoutRoom().filter { $0 != leaving }.map {
      "\(beside(options.text($0))) has a full disk, and will apply the change only when it has free space again"
    }
  }

  func error(_ refusal: MemberRefusal, _ options: OutputOptions) -> ToolError {
    let name: (Fixed32) -> String = {
      if case .otherKey = refusal.reason { options.text($0) } else { beside(options.text($0)) }
    }
    let place: QuotedCommand.Place =
      switch refusal.reason {
      case .lastIndexerReplaced, .keepsVote, .lockedOut, .notAWriter, .alreadyLeaving, .tooMany, .noMajority, .lastCopy:
        .here
      default: .elsewhere
      }
    let hints = refusal.hints(force: "--force") { options.text($0) }
    return ToolError(.refused, refusal.text(name), hints: hints.map { QuotedCommand.aimingAll(in: $0, at: place) })
  }

  /// Whether a node is up; nil when no running node has measured it.
  func presence(_ key: Fixed32) -> NodePresence? {
    guard isMeasured else { return nil }
    return key == localKey ? .up : nodes[key]?.presence ?? .unknown
  }

  /// Milliseconds since the running node last heard of a node; nil when it has not since it started.
  func silence(_ key: Fixed32) -> UInt64? { nodes[key]?.silence }

  /// When a silent node was last heard of, for people.
  func silenceText(_ key: Fixed32) -> String { (nodes[key] ?? LiveStatus.Node(key: key, card: nil)).silenceText }

  /// The key of the writer that the user named.
  ///
  /// - Parameter suits: selects among several nodes with the same name.
  /// - Throws: a usage error when no node has this name, or when several nodes could be meant.
  func find(_ argument: NodeArgument, _ options: OutputOptions, suits: (Fixed32) -> Bool) throws(ToolError) -> Fixed32 {
    let name: String
    switch argument {
    case .key(let key): return key
    case .name(let given): name = given
    }
    var all = StoredNodeNames.keys(called: name, among: storedNames.merging(nodes.compactMapValues(\.name)) { $1 })
    // Drawings call a node without a name by at least four characters of its key.
    if all.isEmpty, name.count >= 4 { all = writers.filter { KeyIdentifier.encode($0).hasPrefix(name) } }
    if all.isEmpty, let key = try ShortKey(name)?.key(among: writers + nodes.keys, of: "nodes") { all = [key] }
    let suitable = all.filter(suits)
    let found = suitable.isEmpty ? all : suitable
    if found.count == 1 { return found[0] }
    guard !found.isEmpty else {
      throw ToolError(
        .usage, "no node is called \(name)",
        hint: "\(here: "registry-admin status") lists the names; you can also give a node's local key")
    }
    let texts = found.map {
      options.text($0) + (presence($0) == .up ? " (up)" : presence($0) == .silent ? " (silent)" : "")
    }
    throw ToolError(
      .usage, "\(found.count) nodes are called \(name): \(texts.joined(separator: ", "))",
      hints: ["give the node's local key instead of its name", "`rpc-serve --name` gives a node another name"])
  }
}
