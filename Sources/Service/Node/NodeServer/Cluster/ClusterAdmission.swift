import Autobase
import ByteCoding
import Corestore
import HypercoreCrypto
import Registry
import RegistryNode

/// The admission of a new node to a ``NamedCluster``. It makes the node an indexer, and in the same batch removes the member
/// that had the node's address. Otherwise each lost volume would leave an indexer behind that never votes again.
struct ClusterAdmission {
  /// An obstacle that the operator must hear of.
  struct Refusal: Error { let text: String }

  struct Plan {
    /// The members that had the address of the new node.
    let replaced: [Fixed32]
    fileprivate let operations: [FeatureGate.Admitted]
  }

  private let key: Fixed32
  private let address: String
  private let driver: NodeDriver
  private let now: UInt64
  private var node: RegistryNode { driver.node }

  init(of key: Fixed32, at address: String, _ driver: NodeDriver, now: UInt64) {
    self.key = key
    self.address = address
    self.driver = driver
    self.now = now
  }

  /// The number of indexers that are up and come before this node in the list of indexers.
  var rank: Int {
    let earlierIndexers = node.base.activeIndexers.prefix { $0 != node.localKey }
    return earlierIndexers.count { presence($0) == .up }
  }

  /// Plans the change without appending it.
  ///
  /// - Returns: nil if the node was added before, or if the answer will only be known in a moment.
  func plan() throws -> Plan? {
    let members = try node.members()
    let indexers = node.base.activeIndexers
    let wasAddedBefore = members.contains { $0.key == key }
    if wasAddedBefore { return nil }

    let presentMembers = members.filter { !$0.member.isRemoved }.map(\.key)
    let replaced = presentMembers.filter { driver.card(of: $0)?.contact?.addresses.first == address }
    assert(!replaced.contains(key), "A node that was never added cannot replace itself")
    let isPresenceUnknown = (indexers + replaced).contains { presence($0) == .checking }
    if isPresenceUnknown { return nil }

    var check = MemberCheck(node) { LiveStatus.Node(key: $0, card: driver.card(of: $0)) }
    check.isSilent = { presence($0) == .silent }
    func mayBeUp(_ member: Fixed32) -> Bool { presence(member) != .silent }
    let replacement = try check.replacement(of: replaced, by: key, isPlain: false, isUp: mayBeUp, isInUse: mayBeUp)
    for objection in replacement.objections { try throwIfLasting(objection) }
    guard replacement.objections.isEmpty else { return nil }

    let gate = FeatureGate(node, except: Set(replaced), card: driver.card)
    return Plan(replaced: replaced, operations: try replacement.operations.map(gate.admit))
  }

  /// Plans again with all that the store has, and appends the change.
  func append() throws -> Plan? {
    try node.store.write {
      try node.base.advance()
      guard let plan = try plan() else { return nil }
      try node.append(plan.operations, as: .housekeeping)
      return plan
    }
  }

  /// Throws an objection that waiting does not solve.
  private func throwIfLasting(_ objection: MemberCheck.Replacement.Objection) throws {
    switch objection {
    case .member(let refusal):
      throw refusal
    case .stillUp(let old):
      throw Refusal(text: "the member \(KeyIdentifier.encode(old)), which had that address, is still up")
    case .noMajority(let quorum) where quorum.phase == .before:
      throw Refusal(
        text: "no majority of the indexers is up; start the indexers that are down. If their stores "
          + "are lost, run this at one member instead: "
          + "`registry-admin recover-quorum \(quorum.down.map(KeyIdentifier.encode).joined(separator: " "))`")
    case .changing, .noMajority, .successorDown:
      // These objections end with the change in progress: the removal of silent members leaves the others a majority.
      return
    }
  }

  private func presence(_ writer: Fixed32) -> NodePresence { driver.cards.presence(of: writer, now: now) }
}
