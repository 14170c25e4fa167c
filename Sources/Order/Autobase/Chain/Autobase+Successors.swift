import AutobaseOrder
package import ByteCoding
import Hypercore

extension Autobase {
  /// Whether a link that follows the present system core counts. A removed member can still show that it once was one.
  func honours(_ link: Link) throws -> Bool {
    try link.isSigner(of: system.view.manifest) || isRemoved(link.writer) != true
  }

  /// Nil for a stranger, and while the record is missing, which the view then fetches.
  func isRemoved(_ writer: Fixed32) throws -> Bool? {
    do { return try system.get(writer)?.isRemoved } catch LogError.blockNotAvailable { return nil }
  }

  /// The logs of the indexers of the latest system cores to which `links` lead from the present one. A base that has
  /// missed changes of the indexers learns so who they are now, before it has any of their blocks.
  package func laterIndexers(provenBy links: [[UInt8]]) throws -> [Fixed32] {
    let own = system.view.manifest
    let links = try links.compactMap { Link($0, keys) }.filter { try !$0.follows(own) || honours($0) }
    var trail = Trail()
    trail.avoided = Set(try whereabouts.storedChain().map(\.key) + [systemKey])
    for link in links where link.follows(own) { trail.trust(link) }
    trail.follow(links)
    return trail.ends.flatMap(\.signerLogs)
  }
}
