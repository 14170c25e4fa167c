import ByteCoding
import DHTRPC
import Glibc
import HyperDHT
import Transport

/// A node that answers others, on its socket.
final class ServingNode {
  private let node: HyperNode
  private let socket: DatagramSocket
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
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    // A clock that was never set can show less than the time since the machine started.
    settings.unixTimeAtStart = UInt64(exactly: time.tv_sec * 1000 - Int(now))
    (self.socket, self.isReady) = (socket, isReady)
    node = HyperNode(settings, generator: SystemRandomNumberGenerator(), now: now)
    node.start(now: now)
  }

  func receive(_ datagram: RawSpan, from address: DHTAddress) {
    node.receive(datagram, from: address, on: .server, now: DatagramSocket.now)
  }

  /// Does what is due, and sends. The node has no servers, and so no streams.
  func advance() -> UInt64? {
    node.advance(to: DatagramSocket.now)
    while let event = node.nextEvent() { if case .ready = event { isReady(!node.dht.nodes.isEmpty) } }
    for datagram in node.takeDatagrams() {
      datagram.bytes.withUnsafeBytes { _ = socket.send($0, to: datagram.to) }
    }
    return node.nextDeadline
  }
}
