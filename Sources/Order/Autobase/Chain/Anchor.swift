package import AutobaseOrder
package import ByteCoding
import Hyperbee
package import Hypercore

/// What a reader trusts to begin with.
package enum Anchor {
  /// The key of a base, and so its founder.
  case base(Fixed32)
  /// A system core that an operator has named.
  case checkpoint(Fixed32)
  /// A core that the reader knows already, and so its signers.
  case core(Manifest)

  /// The cores to which links lead from here.
  ///
  /// - Parameter logs: to go on by the last words of writers where the links end.
  package func trail(_ links: [Link], _ states: [Excerpt], _ logs: inout WriterLogs?) throws -> Trail {
    var trail = Trail()
    switch self {
    case .core(let core): trail.trust(core)
    case .base(let key):
      trail = Trail(founder: key, links)
      if let link = try logs?.link(of: key) { trail.trust(link) }
    case .checkpoint(let key):
      let known = (links.map(\.core) + states.map(\.manifest)).first { $0.key == key }
      if let core = try known ?? logs?.manifest(of: key) { trail.trust(core) }
    }
    if logs == nil { trail.follow(links) } else { try trail.follow(links, then: &logs!) }
    return trail
  }

  /// The latest state to which stored logs lead from here. After a forced replacement, no signer of the old core names the new
  /// one, so the words of its other members count as well.
  package func newestState(in logs: inout WriterLogs) throws -> SignedState? {
    var (start, asked) = (Optional(logs), Set<Fixed32>())
    var trail = try trail([], [], &start)
    logs = start ?? logs
    while let end = trail.ends.first(where: { !asked.contains($0.key) }) {
      asked.insert(end.key)
      let links = try logs.links(ofMembersOf: end)
      try trail.follow(links, then: &logs)
    }
    return try trail.ends.compactMap { try logs.state(of: $0.key) }.max { $1.isLater(than: $0) }
  }
}

/// A state that a quorum has signed.
package struct SignedState {
  /// The head of the system core, with its last block.
  package let head: Excerpt
  package let info: SystemInfo
  /// Nil if the base is not encrypted.
  package let encryption: BaseEncryption?

  /// Nil unless the excerpt ends with a state that is not encrypted.
  package init?(_ head: Excerpt) { self.init(head, encryption: nil) }

  init?(_ head: Excerpt, encryption: BaseEncryption?) {
    let bee = Hyperbee(DecryptedLog(head, encryption?.system(head.manifest)))
    guard head.length > 0, let info = try? SystemView.info(at: head.length, bee) else { return nil }
    (self.head, self.info, self.encryption) = (head, info, encryption)
  }

  func identity(of base: Fixed32) -> ViewIdentity {
    ViewIdentity(baseKey: base, encryptionKey: encryption?.encryptionKey)
  }

  /// Whether it has more forced replacements of the indexers, or as many and is longer.
  package func isLater(than other: SignedState) -> Bool {
    (info.encryptionLength, head.length) > (other.info.encryptionLength, other.head.length)
  }

  /// Whether the system core is made for a base. That tells a mistake, and is no proof.
  package func isOf(_ base: Fixed32) -> Bool {
    let name = identity(of: base).namespace(SystemView.name, entropy: info.entropy ?? CoreNamespace.signer)
    // With other indexers in the last block, the entropy is that of the next core.
    return head.manifest.signers.first?.namespace == name
      || info.entropy != nil && info.indexers.map(\.key) != head.manifest.signerLogs
  }

  /// The key of a view that is still empty, which the state does not list.
  package func keyOfEmptyView(_ name: String, in base: Fixed32) -> Fixed32 {
    let signers = head.manifest.signers.map { Manifest(publicKey: $0.publicKey) }
    return identity(of: base).manifest(
      name, indexers: signers, version: head.manifest.version, entropy: info.entropy
    ).key
  }
}
