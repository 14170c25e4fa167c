import Autobase
package import Corestore
import Registry
import RegistryClient
package import RegistryNode
import Transport

/// Has the running node of a store catch up with a majority, before a tool checks a change against that store.
package enum FreshRead {
  /// Why the store may lack signed changes. This is no error, since repairs must work without a majority.
  package enum Obstacle: String {
    case nodeStopped = "no node runs on this store"
    case nodeSilent = "the running node does not answer"
    case noMajority = "a majority of the indexers has not confirmed that the node is up to date"
    case unsupported = "JavaScript nodes cannot confirm that this node is up to date"
  }

  /// - Parameters:
  ///   - live: the status of the running node; nil if it has given none.
  ///   - isForced: whether to give up early, since the operator expects that indexers are down.
  /// - Returns: nil if the store now has every signed change of the members and the schema.
  package static func perform(
    on store: Corestore, directory: String, live: LiveStatus?, isForced: Bool
  ) throws -> Obstacle? {
    let (isOnlyIndexer, indexers) = try store.read {
      let node = try RegistryNode(store)
      return (node.isOnlyIndexer, node.base.activeIndexers)
    }
    if isOnlyIndexer { return nil }
    guard let live else { return NodeLock.holder(directory: directory) == nil ? .nodeStopped : .nodeSilent }
    let silent = (live.nodes ?? []).count { $0.presence == .silent && indexers.contains($0.key) }
    guard indexers.count - silent > indexers.count / 2 else { return .noMajority }
    do {
      let client = try NodeClient(of: store, directory: directory, timeoutMilliseconds: isForced ? 2_000 : 5_000)
      defer { client.connections.close() }
      // Only for this method does a fresh read also cover changes of the members, which leave no trace in the view.
      _ = try client.call(CallOptions(.fresh).method(NodeMethod.nodeStatus.rawValue))
      return nil
    } catch let refusal as NodeClient.Refusal {
      return [.unknownMethod, .memberInDoubt].contains(refusal.code) ? .unsupported : .noMajority
    } catch NodeClient.NoAnswer.silent {
      return .noMajority
    } catch {
      return .nodeSilent
    }
  }
}

extension NodeClient {
  /// A client of a store's running node, with a connection of its own.
  convenience init(of store: Corestore, directory: String, timeoutMilliseconds: UInt64) throws {
    let socket = try StoreSocket(.tools, of: store, directory: directory)
    let server = PeerAddress(publicKey: try RegistryNode.serverKey(in: store), address: .unix(path: socket.path))
    let connections = try ConnectionPool(as: socket.keyPair, timeoutMilliseconds: timeoutMilliseconds)
    self.init([server], over: connections, socket: socket, persists: false)
  }
}
