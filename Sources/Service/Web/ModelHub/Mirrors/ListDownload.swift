import Pipelines
import Upstream

/// The download of a commit's file list, which takes many pages for a large data set.
final class ListDownload: Sendable {
  typealias Listener = @Sendable (HubSnapshot?) -> Void

  let information: Upstream.Information
  /// When the first client asked, in milliseconds since 1970.
  let startTime: UInt64
  private let state = Monitor((result: Result<HubSnapshot, any Error>?.none, listeners: [Listener]()))

  init(_ information: Upstream.Information, startTime: UInt64) {
    (self.information, self.startTime) = (information, startTime)
  }

  func end(_ result: Result<HubSnapshot, any Error>) {
    for listener in state.change({ exchange(&$0, with: (result, [])) }).listeners { listener(try? result.get()) }
  }

  /// Calls `listener` with the list, now or later; with nil if the download fails.
  func notify(_ listener: @escaping Listener) {
    let result = state.change { state in
      if state.result == nil { state.listeners.append(listener) }
      return state.result
    }
    if let result { listener(try? result.get()) }
  }

  func wait() throws -> HubSnapshot {
    while true {
      if let result = state.wait(milliseconds: 60_000, until: { $0.result != nil }).result { return try result.get() }
    }
  }
}
