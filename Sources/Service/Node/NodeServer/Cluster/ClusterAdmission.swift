import Autobase
import ByteCoding
import Corestore
import HypercoreCrypto
import Registry
import RegistryNode

/// Makes a new node of a ``NamedCluster`` an indexer, and in the same batch removes the member that had its address.
/// Otherwise each lost volume would leave an indexer behind that never votes again.
struct ClusterAdmission {
  struct Refusal: Error { let text: String }

  struct Plan {
    let replaced: [Fixed32]
    fileprivate let operations: [FeatureGate.Admitted]
  }

  private let key: Fixed32
  private let address: String
  private let driver: NodeDriver
  private let now: UInt64
  private var node: RegistryNode { driver.node }

  init(of key: Fixed32, at address: String, _ driver: NodeDriver, now: UInt64) {
    (self.key, self.address, self.driver, self.now) = (key, address, driver, now)
  }

  /// How many indexers that are up come before this node.
  var rank: Int { node.base.activeIndexers.prefix { $0 != node.localKey }.count { presence($0) == .up } }

  /// - Returns: nil if the node was added before, or if the answer will only be known in a moment.
  func plan() throws -> Plan? {
    let (members, indexers) = (try node.members(), node.base.activeIndexers)
    guard !members.contains(where: { $0.key == key }) else { return nil }
    let replaced = members.filter { !$0.member.isRemoved }.map(\.key).filter {
      driver.card(of: $0)?.contact?.addresses.first == address
    }
    guard !(indexers + replaced).contains(where: { presence($0) == .checking }) else { return nil }
    var check = MemberCheck(node) { LiveStatus.Node(key: $0, card: driver.card(of: $0)) }
    check.isSilent = { presence($0) == .silent }
    let plan = try check.replacement(
      of: replaced, by: key, isPlain: false, isUp: { presence($0) != .silent }, isInUse: { presence($0) != .silent })
    for objection in plan.objections {
      switch objection {
      case .member(let refusal): throw refusal
      case .stillUp(let old):
        throw Refusal(text: "the member \(KeyIdentifier.encode(old)), which had that address, is still up")
      case .noMajority(let quorum) where quorum.phase == .before:
        throw Refusal(
          text: "no majority of the indexers is up; start them, or if their stores are lost, run this at one member: "
            + "`registry-admin recover-quorum \(quorum.down.map(KeyIdentifier.encode).joined(separator: " "))`")
      // These pass with the change in progress: the removal of silent members leaves the others a majority.
      case .changing, .noMajority, .successorDown: continue
      }
    }
    guard plan.objections.isEmpty else { return nil }
    let gate = FeatureGate(node, except: Set(replaced), card: driver.card)
    return Plan(replaced: replaced, operations: try plan.operations.map(gate.admit))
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

  private func presence(_ writer: Fixed32) -> NodePresence { driver.cards.presence(of: writer, now: now) }
}
