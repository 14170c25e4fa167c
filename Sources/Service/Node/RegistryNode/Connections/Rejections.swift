import Autobase
import ByteCoding

/// What a node concludes from being turned away. Anybody can send a ``Rejection``, so only those of members count, and
/// at a node that is no member also those of the peers that its operator has named.
struct Rejections {
  private let driver: NodeDriver
  private let isMember: Bool
  private let trusted: [Rejection]

  init(at driver: NodeDriver, _ roster: Roster, vouched: Set<Fixed32>) {
    let all = driver.cards.rejections
    let isMember = !all.isEmpty && (try? driver.node.base.reading { try driver.node.isWriter() }) == true
    (self.driver, self.isMember) = (driver, isMember)
    trusted = all.filter { roster.has($0.key) || !isMember && vouched.contains($0.key) }.map(\.value)
  }

  /// The setting of a node that has followed a public database which has become private. A rejection can only close the
  /// node, and by a single change, so that it cannot outweigh the members' later choices.
  func closing(_ privacy: Privacy) -> Privacy {
    guard let told = trusted.map(\.privacy).max(), told.isPrivate, told > privacy else { return privacy }
    return min(told, privacy.turned(private: true))
  }

  /// Stores whether the cluster has turned the node away. A member that was offline turns away the members that have
  /// joined since, so a member believes only that it was removed. If the store fails, the next review tries again.
  func note() {
    if isMember, trusted.contains(where: \.wasRemoved), !isAdmittedByMajority {
      try? driver.node.note(.removed)
    } else if !driver.cards.admitters.isEmpty {
      try? driver.node.note(nil)
    } else if !isMember, !trusted.isEmpty {
      try? driver.node.note(.stranger)
    }
  }

  /// Whether the node can still get its writes signed. A member that was offline may have missed that the node was added
  /// again. Fewer peers prove nothing, since members that were removed together still admit each other.
  var isAdmittedByMajority: Bool {
    let (indexers, admitters) = (driver.node.base.activeIndexers, driver.cards.admitters)
    let count = indexers.count { key in
      key == driver.node.localKey || driver.card(of: key).map { admitters.contains($0.server) } == true
    }
    return count > indexers.count / 2
  }
}
