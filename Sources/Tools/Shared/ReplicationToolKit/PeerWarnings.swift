import ToolKit
import Transport

/// Warns of one kind of thing that peers do, so seldom that no stranger can fill the log. Belongs to the event loop.
package final class PeerWarnings: @unchecked Sendable {
  private let kind: String
  private var told: Set<String> = []
  private var periodEnd: UInt64 = 0

  /// In one period, each text appears once, and only so many texts do.
  private static let limit = 10
  private static let periodMilliseconds: UInt64 = TimeScale.scaled(600_000)

  /// - Parameter kind: what the warnings are about, in the plural.
  package init(of kind: String) { self.kind = kind }

  package func warn(_ text: String) {
    let now = TransportLoop.now
    if now >= periodEnd { (told, periodEnd) = ([], now + Self.periodMilliseconds) }
    guard told.count <= Self.limit, told.insert(text).inserted else { return }
    let seconds = (periodEnd - now) / 1_000 + 1
    Messages.warning(told.count > Self.limit ? "more \(kind) are not told for the next \(seconds) s" : text)
  }
}
