import Autobase
import Corestore
import Hyperbee
import Hypercore
import Registry

/// Keeps a node's ``Rights`` up to date with the grants in its view (docs/internals/adr/0051).
package struct GrantFollower {
  /// The state of the settings that the rights reflect.
  package private(set) var stamps = SettingStamps()
  private var holders: [SettingTable.Setting] = []
  /// Signed grants with an unsigned revocation, which a fast-forward takes out of the view for a while.
  private var revoked: Set<SettingTable.Setting> = []
  /// The view at the last look.
  private var seen: (length: UInt64, signedLength: UInt64, epoch: UInt64) = (0, 0, 0)
  /// The times for which the same grants have expired as at the last update.
  private var validTimes: Range<UInt64> = 0..<UInt64.max

  package init() {}

  /// Takes one lookup if the view has changed, and more only if its settings have.
  ///
  /// - Throws: errors of the view. The grants then stay as they were, but still expire.
  package mutating func update(_ rights: Rights, from node: RegistryNode) throws {
    let before = stamps
    defer {
      if case let time = node.store.context.clock(), stamps != before || !validTimes.contains(time) {
        let ends = holders.flatMap(\.grants).compactMap(\.expiry)
        validTimes = (ends.filter { $0 <= time }.max() ?? 0)..<(ends.filter { $0 > time }.min() ?? .max)
        let lines = holders.flatMap { holder in holder.grants.flatMap { $0.lines(named: holder.holderName, at: time) } }
        let lapses = holders.flatMap(\.grants).compactMap { grant in grant.lapse(at: time).map { (grant.holder, $0) } }
        rights.setGranted(lines, lapses: Dictionary(lapses) { first, _ in first })
      }
    }
    try node.base.reading {
      let view = try node.base.view(RegistryView.name)
      guard case let present = (view.length, view.signedLength, node.records.bee.epoch), present != seen else { return }
      try view.reading { try read(node) }
      seen = present
    }
  }

  private mutating func read(_ node: RegistryNode) throws {
    guard case let new = try SettingStamps(node, after: stamps), new != stamps else { return }
    let (signed, newest) = (try node.signedSettings(), node.settings())
    let all = try signed.holders().filter { !$0.value.isEmpty }
    revoked = Set(try all.filter { try revoked.contains($0) || newest.setting($0.name).removalCount > $0.removalCount })
    (holders, stamps) = (all.filter { !revoked.contains($0) }, new)
  }
}
