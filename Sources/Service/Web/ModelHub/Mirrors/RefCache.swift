import Basics
import HubProtocol
import Pipelines
import Synchronization
import Upstream

/// The branches and tags that models have at the upstream. They are asked for as often as a branch is refreshed.
final class RefCache: Sendable {
  private struct Entry {
    var refs: [Upstream.Ref]?
    var failure: HubError?
    /// When the request that is under way began.
    var askTime: UInt64?
    var expiry: UInt64 = 0
  }

  private static let rememberedCount = 256
  private static let (timeout, retryPause) = (TimeScale.scaled(UInt64(8_000)), TimeScale.scaled(UInt64(5_000)))

  private let readerPool: StoreReaderPool
  private let queue = WorkQueue(width: 16)
  private let entries = Monitor([String: Entry]())

  init(_ readerPool: StoreReaderPool) { self.readerPool = readerPool }

  /// The last known refs, and why they may be out of date.
  ///
  /// - Parameter waits: whether to wait for the upstream's answer.
  func refs(of name: String, _ upstream: UpstreamSettings, waits: Bool) throws -> ([Upstream.Ref]?, HubError?) {
    let now = Retry.now
    let end = try entries.change { entries in
      if entries.count > Self.rememberedCount { entries = entries.filter { $0.value.askTime != nil } }
      if entries[name]?.askTime == nil, now >= entries[name]?.expiry ?? 0 {
        try queue.add { [self] in ask(name, upstream) }
        entries[name, default: Entry()].askTime = now
      }
      return waits ? entries[name]?.askTime.map { $0 + Self.timeout } ?? 0 : 0
    }
    let entry = entries.wait(milliseconds: end - min(end, now)) { $0[name]?.askTime == nil }[name]
    let isAnswered = entry != nil && entry?.askTime == nil
    return (entry?.refs, entry?.failure ?? (isAnswered ? nil : readerPool.problem(UpstreamFailure.silence)))
  }

  private func ask(_ name: String, _ upstream: UpstreamSettings) {
    let result = Result { try upstream.hub.refs(name, .brief) }.mapError(readerPool.problem)
    entries.change { entries in
      entries[name] =
        switch result {
        case .success(let refs): Entry(refs: refs, expiry: upstream.refreshMilliseconds.map { Retry.now + $0 } ?? .max)
        case .failure(let error): Entry(refs: entries[name]?.refs, failure: error, expiry: Retry.now + Self.retryPause)
        }
    }
  }
}

extension UpstreamFailure {
  static let silence = unavailable("has not answered yet")
}
