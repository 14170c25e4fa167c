import ByteCoding
import Hyperbee
import Hypercore

/// Lets a base do without the past of its views, once the peers that have all else have given that up. Only a walk through
/// the first kept state shows that none of the missing blocks is needed.
package struct CutAdoption {
  /// Takes about 2 ms.
  private static let nodesPerStep = 128

  private var walk: (core: Fixed32, cut: Cut, reach: Reach)?

  package init() {}

  /// For views that are bees, in a base that is not encrypted.
  ///
  /// - Returns: whether there is more to do even if no block arrives.
  package mutating func step(_ base: Autobase) throws -> Bool {
    guard case let cuts?? = base.whereabouts.offeredCuts[base.systemKey], cuts.count == base.allViews.count else {
      walk = nil
      return false
    }
    for (view, cut) in zip(base.allViews, cuts) {
      guard let missing = view.storage.missingRange, missing.lowerBound < cut.start, cut.state <= view.fixedLength,
        let core = (view.storage as? StoredView)?.core,
        // A damaged block must not cost all others. A member that is down may still have it, and else the operator decides.
        try missing.lowerBound >= core.damagedLength()
      else { continue }
      var reach = walk.flatMap { $0.core == core.key && $0.cut == cut ? $0.reach : nil } ?? Reach(version: cut.state)
      defer { walk = (core.key, cut, reach) }
      do {
        let bee = Hyperbee(core)
        let isDone = try core.reading { try (0..<Self.nodesPerStep).contains { _ in try reach.next(in: bee) == nil } }
        guard try !isDone || core.has(0) && bee.endsBatch(at: cut.state) else { return false }
        if isDone { try base.storage.write(isRelaxed: true) { try core.setCut(cut) } }
        return true
      } catch  where Autobase.isUnreadable(error) { return false }
    }
    return false
  }
}
