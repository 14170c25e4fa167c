import Autobase
public import ByteCoding
public import Registry

extension RegistryNode {
  /// The operation that lets the registry continue after indexers are lost for good. The remaining indexers decide,
  /// or this node alone if none remains. The registry continues from everything that is final here.
  ///
  /// - Returns: nil while blocks of views are missing after a fast-forward.
  /// - Throws: ``RegistryNodeError/membersUnknown(block:length:)``.
  public func replacement(without lost: Set<Fixed32>) throws -> IndexerReplacement? {
    guard let start = base.replacementStart, let localKey else { return nil }
    let members = try members().filter { !$0.member.isRemoved && $0.member.length > 0 }.map(\.key)
    let left = try base.status().indexers.filter { !lost.contains($0) && members.contains($0) }
    return IndexerReplacement(indexers: left.isEmpty ? [localKey] : left, system: start)
  }
}
