import Autobase
public import ByteCoding

/// How a node becomes a writer: it is added, or it replaces a writer whose data it was restored from.
extension RegistryNode {
  /// The node stores beside its own log which writer it replaces.
  private static let followedKey = "hypertools/follows"

  /// Stores that the node is to replace a writer.
  public func follow(_ old: Fixed32) throws { try base.local?.setUserData(Self.followedKey, old.bytes) }

  /// The command with which an indexer makes the node a writer; nil for a node that only reads.
  ///
  /// - Parameter name: formats a key.
  public func admission(_ name: (Fixed32) -> String) throws -> String? {
    guard let localKey else { return nil }
    // While the list of members has not arrived, assume that the old writer has not been removed.
    if let old = try base.local?.userData(Self.followedKey).flatMap({ Fixed32($0) }),
      (try? members())?.contains(where: { $0.key == old && !$0.member.isRemoved }) ?? true
    {
      return "registry-admin rotate \(name(old)) \(name(localKey))"
    }
    return "registry-admin add-writer \(name(localKey))"
  }
}
