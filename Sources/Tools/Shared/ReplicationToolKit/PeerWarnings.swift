import Synchronization
import ToolKit
import Transport

/// Warns of one kind of thing that peers do, with a rate limit so that no peer can fill the log.
package final class PeerWarnings: Sendable {
  private let kind: String
  private let period = Mutex((texts: Set<String>(), end: UInt64(0)))

  /// In one period, each text appears once, and only so many texts do.
  private static let limit = 10
  private static let periodMilliseconds: UInt64 = TimeScale.scaled(600_000)

  /// - Parameter kind: what the warnings are about, in the plural.
  package init(of kind: String) { self.kind = kind }

  package func warn(_ text: String) {
    period.withLock { period in
      let now = TransportLoop.now
      if now >= period.end { period = ([], now + Self.periodMilliseconds) }
      guard period.texts.count <= Self.limit, period.texts.insert(text).inserted else { return }
      let seconds = (period.end - now) / 1_000 + 1
      Messages.warning(
        period.texts.count > Self.limit
          ? "further warnings about \(kind) are suppressed for the next \(seconds) s" : text)
    }
  }
}
