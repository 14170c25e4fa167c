import Autobase
import ByteCoding
package import HypercoreCrypto
import Registry
package import RegistryNode
import ToolKit
package import ViewToolKit

/// Reads the registry and calls it, in the same place.
package final class RegistryAccess {
  package enum Place {
    case store(StoreMember)
    case remote(NodeLink)
  }

  package let place: Place
  private let options: NodeLink.Options
  private let member: StoreMember?
  private let proven: RemoteRegistry?
  /// For whom the node of the store is called; nil for the user of the store.
  package var caller: KeyPair?
  private var ownLink: NodeLink?

  /// - Parameter proven: where to read, if the user has named the registry by its key.
  package init(_ place: Place, options: NodeLink.Options, member: StoreMember?, proven: RemoteRegistry? = nil) {
    (self.place, self.options, self.member, self.proven) = (place, options, member, proven)
  }

  package func read() throws -> SignedRegistry {
    if let proven { return try SignedRegistry(proven, proven.find()) }
    return switch place {
    case .store(let member): try SignedRegistry(member, view: options.view)
    case .remote(let link): try SignedRegistry(link, beside: link.servers)
    }
  }

  package func link() throws -> NodeLink {
    switch place {
    case .remote(let link): return link
    case .store(let member):
      guard member.isRunning else {
        throw ToolError(
          .temporary, "the node of this store is not running",
          hint: "start it, or name another with --server KEY@ADDRESS")
      }
      let link = try ownLink ?? member.link(options, as: caller)
      ownLink = link
      return link
    }
  }

  /// Whether the store is that of a node of this registry, which then keeps what is published from it.
  package func isOfStore() throws -> Bool {
    guard case .remote(let link) = place else { return true }
    return try member != nil && member?.node.base.key == link.status().baseKey
  }

  /// The members, as far as a running node knows which of them are down.
  package func holders() throws -> Holders {
    let (status, live): (Status, LiveStatus?) =
      switch place {
      case .store(let member): (try member.current { try $0.status() }, member.live())
      case .remote(let link): (try link.status(), (try? link.nodeStatus()).map { LiveStatus($0) })
      }
    let members = (status.writers ?? []).filter { !$0.isRemoved }
    return Holders(live?.nodes ?? [], members: members.map(\.key), indexerCount: members.count(where: \.isIndexer))
  }

  /// Repeats an attempt as long as other changes come between its reading and its writing.
  package func retrying<R>(_ attempt: (SignedRegistry) throws -> R?) throws -> R {
    var stale = 0
    for _ in 0..<200 {
      let registry = try read()
      if let result = try attempt(registry) { return result }
      stale = registry.isBehind ? stale + 1 : 0
      guard stale < 3 else {
        throw ToolError(
          .temporary, "an earlier change of the model waits for a majority, so this one was not made",
          hints: try link().waits())
      }
    }
    throw ToolError(.temporary, "other changes of the model kept coming first", hint: "run it again")
  }
}
