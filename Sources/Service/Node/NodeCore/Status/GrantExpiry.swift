import Basics
import Corestore
package import JSON
import Registry

/// When the next grant of a name ends, or when its last one has. Times are in milliseconds since 1970.
package struct GrantExpiry: Sendable {
  /// How long before and after an expiry the status shows it.
  private static let noticeMilliseconds: UInt64 = 30 * 86_400_000

  package let name: String
  package let time: UInt64
  private let now: UInt64

  /// Nil if no grant of the name is going to end, and one is in force or there are none.
  private init?(_ name: String, _ grants: [ClusterGrant], at now: UInt64) {
    let valid = grants.filter { !$0.hasExpired(at: now) }
    guard let time = valid.isEmpty ? grants.compactMap(\.expiry).max() : valid.compactMap(\.expiry).min() else {
      return nil
    }
    (self.name, self.time, self.now) = (name, time, now)
  }

  /// The earliest first.
  static func all(in settings: SettingTable, at now: UInt64) throws -> [GrantExpiry] {
    try settings.holders().compactMap { GrantExpiry($0.holderName, $0.grants, at: now) }.sorted { $0.time < $1.time }
  }

  package var isNear: Bool { max(time, now) - min(time, now) <= Self.noticeMilliseconds }

  /// One line for people.
  package var text: String {
    "a grant of \(SafeText.line(name)) \(time <= now ? "expired" : "expires") at \(ClusterGrant.text(ofExpiry: time))"
  }

  package var json: JSON {
    ["name": .string(name), "expires": .string(timeText(milliseconds: time)), "expired": .bool(time <= now)]
  }
}
