import ByteCoding
import Corestore
import Glibc
import Pipelines
import Registry
import RegistryClient
import RegistryNode
import Synchronization

/// Tells the node which mirrored commits clients ask for, twice a second at most. No client waits for that.
final class UseReporter: Sendable {
  private let readerPool: StoreReaderPool
  private let state = Mutex((times: [VersionID: UInt64](), isRunning: false))

  init(_ readerPool: StoreReaderPool) { self.readerPool = readerPool }

  func note(_ commit: VersionID) {
    state.withLock { state in
      state.times[commit] = SystemClock.milliseconds()
      if !state.isRunning { state.isRunning = (try? WorkerThread.detach { [self] in run() }) != nil }
    }
  }

  /// When each mirrored commit was last used at any node.
  func all() throws -> [VersionID: UInt64] {
    let own = state.withLock { $0.times }
    return try LastUses(decoding: readerPool.client().call(NodeMethod.uses.rawValue)).times.merging(
      own, uniquingKeysWith: max)
  }

  private func run() {
    while true {
      let times = state.withLock { state in
        state.isRunning = !state.times.isEmpty
        return state.times
      }
      guard !times.isEmpty else { return }
      // A use that is lost costs at worst another fetch.
      _ = try? readerPool.client().call(NodeMethod.uses.rawValue, LastUses(times).encoded())
      state.withLock { $0.times = $0.times.filter { $0.value != times[$0.key] } }
      usleep(500_000)
    }
  }
}
