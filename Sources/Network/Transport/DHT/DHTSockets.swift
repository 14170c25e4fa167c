internal import ByteCoding
internal import DHTRPC
internal import NIOCore

/// The sockets of a ``DHTEndpoint``, by the numbers under which its node knows them. All but the first are used on the
/// event loop alone.
final class DHTSockets {
  typealias Receiver = @Sendable (RawSpan, DHTAddress, DHTSocket) -> Void

  /// The socket at which others reach the node. Its timer is that of the node.
  let server: DatagramSocket
  private weak var loop: TransportLoop?
  private var others: [DHTSocket: DatagramSocket] = [:]

  /// A probe with this time to live gets through the own NAT, and dies before that of the other side.
  private static let shortLife: Int32 = 5

  /// Binds the server socket.
  ///
  /// - Parameter ports: the first one that is free is taken; 0 is any.
  init(on loop: TransportLoop, host: IPv4Address, ports: [UInt16]) throws(TransportError) {
    self.loop = loop
    let free = ports.dropLast().lazy.compactMap { try? DatagramSocket(on: loop, address: .init(host: host, port: $0)) }
    var candidates = free.makeIterator()
    if let socket = candidates.next() {
      server = socket
    } else {
      server = try DatagramSocket(on: loop, address: .init(host: host, port: ports.last ?? 0))
    }
  }

  /// Binds another socket to any port.
  func open(_ number: DHTSocket, receive: @escaping Receiver) throws(TransportError) {
    guard let loop else { throw .closed }
    let socket = try DatagramSocket(on: loop, address: .init(host: server.address.host, port: 0))
    others[number] = socket
    _ = socket.begin { [server] in
      .init(
        receive: { receive($0, $1, number) },
        advance: {
          server.setNeedsAdvance()
          return nil
        })
    }
  }

  func close(_ number: DHTSocket) { _ = others.removeValue(forKey: number)?.end() }

  func closeAll() -> EventLoopFuture<Void> {
    defer { others = [:] }
    let last = server.end()
    return .andAllComplete(others.values.map { $0.end() } + [last], on: last.eventLoop)
  }

  /// Nil when it could not be opened, or is closed. Its datagrams are lost then.
  subscript(number: DHTSocket) -> DatagramSocket? { number == .server ? server : others[number] }

  func send(_ datagram: DHTDatagram) {
    guard let socket = self[datagram.socket] else { return }
    if datagram.isShortLived { socket.setTimeToLive(Self.shortLife) }
    datagram.bytes.withUnsafeBytes { _ = socket.send($0, to: datagram.to) }
    if datagram.isShortLived { socket.setTimeToLive(nil) }
  }
}
