import Autobase
import ByteCoding
import HypercoreCrypto
import RegistryNode
import Transport

/// Lets the nodes of a registry find each other in a DHT, and readers find the view. JavaScript nodes use the same
/// topics.
final class NodeTopics {
  private let dht: DHTEndpoint
  private let keyPair: KeyPair
  private var currentView: Fixed32?
  private var views: Set<Fixed32> = []
  /// The result of the last search for other nodes.
  private var search: Result<Int, DHTFailure>?

  /// - Parameter peers: connects to the nodes that are found.
  init(_ dht: DHTEndpoint, _ keyPair: KeyPair, _ peers: PeerKeeper, registry: Fixed32) {
    self.dht = dht
    self.keyPair = keyPair
    dht.join(discoveryKey(of: registry), as: keyPair, onPeer: { peers.found($0) }) { [weak self] in self?.search = $0 }
  }

  /// Announces the current view, and for each former view a topic under which readers can ask for its successor.
  /// Readers connect to this node, not the other way round.
  func follow(view key: Fixed32?, of node: RegistryNode) {
    guard let key, key != currentView else { return }
    currentView = key
    let former = (try? node.base.reading { try FormerViews.keys(of: node) }) ?? []
    let topics = Set((former.map { FormerViews.signpost(of: $0) } + [key]).map { discoveryKey(of: $0) })
    for topic in views.subtracting(topics) { dht.leave(topic) }
    for topic in topics.subtracting(views) { dht.join(topic, as: keyPair, onPeer: { _ in }) }
    views = topics
  }

  /// Why there may be no other node to connect to.
  var wait: NodeWait? {
    switch search {
    case .failure(let failure)?: NodeWait(.dht, "the DHT in which to find other nodes: \(failure)")
    case .success(0)?: NodeWait(.peers, "another node that announces this registry in the DHT")
    case .success?: NodeWait(.peers, "an answer from the nodes that announce this registry in the DHT")
    case nil: nil
    }
  }
}
