import Basics
import ByteCoding
import DHTRPC
import Glibc
import HyperDHT
import Transport

/// A node that answers others, on its socket. It belongs to the thread of the loop.
final class ServingNode: @unchecked Sendable {
  private let node: HyperNode
  private let socket: DatagramSocket
  private let address: DHTAddress
  /// Whether the system could send from another address than the one that is the node's id.
  private let choosesSource: Bool
  /// Who has lately asked at another address of this machine, and expects the answer from there.
  private var askingElsewhere: Set<DHTAddress> = []
  private let isReady: (_ knowsOthers: Bool) -> Void

  /// Makes a node, and starts it.
  ///
  /// - Parameters:
  ///   - address: where others reach it.
  ///   - nodes: those that it asks first.
  ///   - isReady: called after the first search for others.
  init(
    on socket: DatagramSocket, address: DHTAddress, nodes: [DHTAddress],
    isReady: @escaping (_ knowsOthers: Bool) -> Void
  ) {
    let now = DatagramSocket.now
    var settings = HyperSettings(dht: DHTSettings(serverPort: socket.address.port))
    settings.dht.bootstrapNodes = nodes
    settings.dht.publicAddress = address
    settings.dht.isPersistent = true
    settings.dht.hasClientSocket = false
    // A clock that was never set can show less than the time since the machine started.
    settings.unixTimeAtStart = UInt64(exactly: Int(SystemClock.milliseconds()) - Int(now))
    (self.socket, self.address, self.isReady) = (socket, address, isReady)
    choosesSource = socket.address.host.bits == 0 && LocalHosts.current.contains(address.host)
    node = HyperNode(settings, generator: SystemRandomNumberGenerator(), now: now)
    node.start(now: now)
  }

  /// Replaces the nodes that it asks first.
  func setNodes(_ nodes: [DHTAddress]) {
    node.setBootstrapNodes(nodes.filter { $0 != address })
    socket.setNeedsAdvance()
  }

  func receive(_ datagram: RawSpan, from sender: DHTAddress) {
    if choosesSource, let request = try? DHTRequest(decoding: datagram.array) {
      if askingElsewhere.count > 4096 { askingElsewhere = [] }
      if request.to.host == address.host { askingElsewhere.remove(sender) } else { askingElsewhere.insert(sender) }
    }
    node.receive(datagram, from: sender, on: .server, now: DatagramSocket.now)
  }

  /// Does what is due, and sends. The node has no servers, and so no streams.
  func advance() -> UInt64? {
    node.advance(to: DatagramSocket.now)
    while let event = node.nextEvent() { if case .ready = event { isReady(!node.dht.nodes.isEmpty) } }
    for datagram in node.takeDatagrams() {
      let isFromAddress = choosesSource && !datagram.to.host.isLoopback && !askingElsewhere.contains(datagram.to)
      datagram.bytes.withUnsafeBytes {
        if isFromAddress {
          socket.send($0, to: datagram.to, from: address.host)
        } else {
          socket.send($0, to: datagram.to)
        }
      }
    }
    return node.nextDeadline
  }
}
