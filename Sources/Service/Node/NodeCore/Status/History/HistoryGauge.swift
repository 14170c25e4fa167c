import Autobase
import Corestore
import Glibc
import Hypercore
import Pipelines
import Registry
import Synchronization

/// Keeps the ``HistorySize`` of a running node's store, for its metrics, its status and its refusals.
///
/// A measurement reads some thousand rows, which can take seconds on a cold disk. So a thread with its own connection measures,
/// and only when somebody asks after the store has changed by a twentieth. The caller that starts a measurement waits a moment
/// for the result. All other callers get the last result at once.
final class HistoryGauge: Sendable {
  /// The state of a store, as far as the size of its history depends on that.
  private struct Stamp {
    let usedByteCount: UInt64
    let cut: Cut
    /// The signed blocks of the view after the cut.
    let signedCount: UInt64

    init(_ node: RegistryNode) throws {
      let view = try node.base.view(RegistryView.name)
      usedByteCount = try node.store.usedByteCount()
      cut = view.cut
      signedCount = view.signedLength - min(view.signedLength, cut.start)
    }

    func isNear(_ other: Stamp) -> Bool {
      func isNear(_ one: UInt64, _ other: UInt64) -> Bool { max(one, other) - min(one, other) <= one / 20 }
      return cut == other.cut && isNear(usedByteCount, other.usedByteCount) && isNear(signedCount, other.signedCount)
    }
  }

  private struct State {
    var size: HistorySize?
    /// The store when the last measurement began.
    var stamp: Stamp?
    var isMeasuring = false
    /// When to try again, after a measurement has failed.
    var retry: ContinuousClock.Instant?
  }

  private static let retryDelay = Duration.seconds(10)

  private let state = Mutex(State())

  func size(of node: RegistryNode, in directory: String, patience: Duration) -> HistorySize? {
    // A store that cannot be read has a problem that is reported elsewhere, and the last figure is better than none.
    if let stamp = try? Stamp(node), begin(at: stamp) {
      do {
        try WorkerThread.detach { [self] in end(with: Self.measure(directory)) }
      } catch {
        end(with: nil)
      }
      let deadline = ContinuousClock.now + patience
      while state.withLock({ $0.isMeasuring }), ContinuousClock.now < deadline { usleep(1_000) }
    }
    return state.withLock { $0.size }
  }

  /// - Returns: whether the caller must start a measurement.
  private func begin(at stamp: Stamp) -> Bool {
    state.withLock { state in
      let isDue = state.retry.map { $0 <= .now } ?? (state.stamp?.isNear(stamp) != true)
      guard isDue, !state.isMeasuring else { return false }
      state.stamp = stamp
      state.isMeasuring = true
      return true
    }
  }

  private func end(with size: HistorySize?) {
    state.withLock { state in
      state.size = size
      state.retry = size == nil ? .now + Self.retryDelay : nil
      state.isMeasuring = false
    }
  }

  private static func measure(_ directory: String) -> HistorySize? {
    // The figure is only advice, so a store that cannot be measured now has none.
    try? {
      let store = try Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true))
      return try store.read { try HistorySize(of: RegistryNode(store)) }
    }()
  }
}
