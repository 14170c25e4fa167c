import ByteCoding
import Hyperbee
import Hypercore

/// Lets a base do without the past of its views, once the peers that have all else have given that up. Only a walk through
/// the first kept state shows that none of the missing blocks is needed.
///
/// If the peers have dropped their hashes, too, some old blocks of the base cannot be proven under the present head any more.
/// The walk also shows that none of those is needed. They are then deleted, since the next core of the view could not hold them.
package struct CutAdoption {
  /// A walk through the first kept state of a view.
  private struct Walk {
    let core: Fixed32
    let cut: Cut
    /// The ranges before the cut that the head did not prove at the last step.
    let unproven: [Range<UInt64>]
    let reach: Reach

    /// Whether the walk can go on. If the core has taken over another head, blocks that the walk has passed may lack
    /// their proof again.
    func continues(in core: Fixed32, at cut: Cut, unproven ranges: [Range<UInt64>]) -> Bool {
      self.core == core && self.cut == cut
        && ranges.allSatisfy { range in unproven.contains { range.clamped(to: $0) == range } }
    }
  }

  /// Takes about 2 ms.
  private static let nodesPerStep = 128
  private static let blocksPerDeletion = 1_024

  /// Called with the number of old blocks that an adoption has deleted, if there were any.
  package var onDeletion: (Int) -> Void = { _ in }
  private var walk: Walk?
  private var deletedCount = 0
  /// The cores that had no block without a proof before their own cut.
  private var tidyCores: Set<Fixed32> = []
  /// The cores whose own cut has needed such a block.
  private var blockedCores: Set<Fixed32> = []

  package init() {}

  /// For views that are bees, in a base that is not encrypted.
  ///
  /// - Returns: whether there is more to do even if no block arrives.
  package mutating func step(_ base: Autobase) throws -> Bool {
    let offered = (base.whereabouts.offeredCuts[base.systemKey] ?? nil) ?? []
    for (index, view) in base.allViews.enumerated() {
      guard let core = (view.storage as? StoredView)?.core else { continue }
      let cut = offered.count == base.allViews.count ? offered[index] : nil
      if let cut, try isDue(cut, for: view, core) { return try adopt(cut, in: core, base) }
      if !tidyCores.contains(core.key), try tidy(view, core, offered: cut, base) { return true }
    }
    return false
  }

  /// Deletes the blocks without a proof that a compaction, or an adoption by an earlier release, has left before the own cut.
  ///
  /// - Returns: whether there is more to do at once.
  private mutating func tidy(_ view: View, _ core: Hypercore, offered: Cut?, _ base: Autobase) throws -> Bool {
    let own = try core.cut()
    guard let range = try core.unconnectedRanges().first, range.upperBound <= own.start else {
      tidyCores.insert(core.key)
      return false
    }
    guard own.state <= view.fixedLength else { return false }
    // In the prologue, no earlier head proves such a block, so it counts as damage. If the own cut needs the block and
    // the peers have deleted it, only their later cut ends that.
    if blockedCores.contains(core.key), range.upperBound <= view.manifest.start, let offered, offered.start > own.start,
      offered.state <= min(view.fixedLength, core.wholeLength)
    {
      return try adopt(offered, in: core, base)
    }
    if try adopt(own, in: core, base) { return true }
    blockedCores.insert(core.key)
    return false
  }

  /// Whether a view lacks blocks that the peers have given up.
  private func isDue(_ cut: Cut, for view: View, _ core: Hypercore) throws -> Bool {
    guard let missing = view.storage.missingRange, missing.lowerBound < cut.start, cut.state <= view.fixedLength else {
      return false
    }
    // A damaged block must not cost all others. A member that is down may still have it, and else the operator decides.
    return try missing.lowerBound >= core.damagedLength()
  }

  /// Takes one step: of the walk, of the deletion, or the last step, which stores the cut.
  ///
  /// - Returns: false if the walk waits for a block or a proof.
  private mutating func adopt(_ cut: Cut, in core: Hypercore, _ base: Autobase) throws -> Bool {
    do {
      let unproven = try core.unconnectedRanges().filter { $0.upperBound <= cut.start }
      let earlier = walk?.continues(in: core.key, at: cut, unproven: unproven) == true ? walk : nil
      var reach = earlier?.reach ?? Reach(version: cut.state)
      defer { walk = Walk(core: core.key, cut: cut, unproven: unproven, reach: reach) }
      guard let isDone = try core.reading({ try advance(&reach, in: core, avoiding: unproven) }) else { return false }
      guard isDone else { return true }
      // The header is the one needed block that no node of the tree names.
      guard try core.has(0), unproven.first?.lowerBound != 0, try Hyperbee(core).endsBatch(at: cut.state) else {
        return false
      }
      try base.storage.write(isRelaxed: true) {
        guard let range = unproven.first else { return try core.setCut(cut) }
        deletedCount += try core.dropUnconnected(range, limit: Self.blocksPerDeletion)
      }
      if deletedCount > 0, try core.unconnectedRanges().allSatisfy({ $0.upperBound > cut.start }) {
        onDeletion(exchange(&deletedCount, with: 0))
      }
      return true
    } catch  where Autobase.isUnreadable(error) { return false }
  }

  /// Visits some more nodes of the first kept state.
  ///
  /// - Returns: whether all nodes are visited; nil if the next one waits for the proof of a block in an `unproven` range.
  private func advance(_ reach: inout Reach, in core: Hypercore, avoiding unproven: [Range<UInt64>]) throws -> Bool? {
    let bee = Hyperbee(core)
    for _ in 0..<Self.nodesPerStep {
      let before = unproven.isEmpty ? nil : reach
      guard let node = try reach.next(in: bee) else { return true }
      guard let before else { continue }
      let needed = [node.sequence] + node.entries.map(\.sequence)
      if needed.contains(where: { block in unproven.contains { $0.contains(block) } }) {
        reach = before
        return nil
      }
    }
    return false
  }
}
