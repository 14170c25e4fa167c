import Autobase
import Conflicts
import Registry

/// The effects that a node has stored. Reading them needs no programs, and little memory.
final class RecordedEffects: OrderEffects {
  let view: DatabaseView
  private var steps: AppliedSteps?

  /// Nil for a base that is no database.
  ///
  /// - Parameter systemLength: that of the state after which the order begins.
  init?(_ base: Autobase, from systemLength: UInt64) {
    guard let log = try? base.view(RegistryView.name) else { return nil }
    view = DatabaseView(log, initial: .registry, cacheByteCount: 2 << 20)
    steps = try? AppliedSteps(base, from: systemLength)
  }

  init(_ start: SignedStart, view: DatabaseView) { (self.view, steps) = (view, AppliedSteps(start)) }

  func next(_ batch: [OrderPlace]) -> BatchEffect {
    switch try? steps?.next(batch[batch.count - 1].node) {
    case .applied(let blocks): return .applied(blocks: blocks, doubt: nil)
    case .skipped: return .skipped
    case nil:
      steps = nil
      return .unknown(because: "this node has not applied the log entry at this place")
    }
  }
}
