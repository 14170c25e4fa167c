public import ByteCoding
import HypercoreCrypto

/// Why an operation was refused: some members may not know it, and it would crash their programs.
public struct MembersInDoubt: Error, Hashable, Sendable {
  /// A member that may not know the operation.
  public struct Member: Hashable, Sendable {
    /// The key of the log that the member writes.
    public var key: Fixed32
    /// The name that people give the member's node; nil when it sent none.
    public var name: NodeName?
  }

  public var operation: String
  /// The members, in the order of their keys; at least one.
  public var members: [Member]

  /// The command with which an operator confirms that the members know the operation.
  public var remedy: String {
    "registry-admin confirm " + members.map { KeyIdentifier.encode($0.key) }.joined(separator: " ")
  }

  /// The advice to wait, if a member has sent no heartbeat yet.
  package var patience: String? {
    members.contains { $0.name == nil } ? "if a hypertools node has just been added, try again in a moment" : nil
  }
}

extension MembersInDoubt: CustomStringConvertible {
  public var description: String {
    let names = members.map { member in
      KeyIdentifier.encode(member.key) + (member.name.map { " (\($0))" } ?? "")
    }
    return
      "\(names.joined(separator: ", ")) may not support the operation \(operation), and a "
      + "member stops when it reads an operation that it does not support"
  }
}
