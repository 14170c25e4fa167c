import Corestore
package import RegistryNode
import ToolKit

/// Whether a member is up, in the few words that a table has room for.
package enum PresenceText {
  /// - Parameters:
  ///   - presence: nil unless a running node has answered.
  ///   - silence: the milliseconds since the member was last heard of.
  package static func text(_ presence: NodePresence?, silence: UInt64?) -> String {
    switch presence {
    case .up: "up"
    case .silent: silence.flatMap(span).map { "silent \($0)" } ?? "silent"
    case .checking: "checking"
    case .unknown, nil: "unknown"
    }
  }

  /// A length of time, such as `14 s`; nil if it is too short to mention.
  package static func span(milliseconds: UInt64) -> String? {
    let age = Age.text(milliseconds: milliseconds)
    let suffix = " ago"
    return age.hasSuffix(suffix) ? String(age.dropLast(suffix.count)) : nil
  }
}
