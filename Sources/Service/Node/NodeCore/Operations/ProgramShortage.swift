import Autobase
package import ByteCoding
package import Definitions
import Registry

/// The members that are not ready for the programs which a new schema names. Each would stop at the first call of one.
package struct ProgramShortage: Sendable {
  /// Each member with the `NAME@VERSION` of the programs that it lacks, or whose hash is not the pinned one.
  package private(set) var lacking: [(member: Fixed32, names: [String])] = []
  /// The members that do not say which programs they have, as those in JavaScript, or never heard of.
  package private(set) var untold: [Fixed32] = []

  /// How long a new program may take to show. Heartbeats are renewed every two seconds, and stored as often.
  package static let lagMilliseconds: Int64 = 6_000

  /// - Parameter card: returns a member's last heartbeat; by default the stored one.
  package init(
    _ next: Definition, at node: RegistryNode, card: ((Fixed32) throws -> NodeCard?)? = nil
  ) throws {
    let present = try node.records.definition().programs
    let new = next.programs.filter { one in !present.contains { $0.fileName == one.fileName && $0.pin == one.pin } }
    let members = try new.isEmpty ? [] : node.members().filter { !$0.member.isRemoved }.map(\.key)
    // An only member takes no call that it cannot apply.
    guard members.count > 1 else { return }
    for key in members {
      let list =
        try key == node.localKey ? node.application.programs?.list : (card ?? node.card)(key)?.capabilities?.programs
      guard let list else {
        untold.append(key)
        continue
      }
      let names = list.missing(of: new)
      if !names.isEmpty { lacking.append((key, names)) }
    }
  }

  package func text(_ name: (Fixed32) -> String) -> String {
    lacking.map { "\(name($0.member)) lacks \($0.names.joined(separator: ", "))" }.joined(separator: "; ")
  }
}
