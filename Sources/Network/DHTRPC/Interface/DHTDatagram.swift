/// One of the node's UDP sockets. The program that owns the sockets gives each a number.
public struct DHTSocket: RawRepresentable, Hashable, Sendable {
  /// The number. Those from 2 on belong to the module on top.
  public let rawValue: UInt32

  /// The socket of a number.
  public init(rawValue: UInt32) { self.rawValue = rawValue }

  /// The socket on a stable port, where other nodes ask.
  public static let server = DHTSocket(rawValue: 0)
  /// The socket on any port, from which a firewalled node asks.
  public static let client = DHTSocket(rawValue: 1)
}

/// A datagram to send.
public struct DHTDatagram: Hashable, Sendable {
  /// The socket that it leaves from.
  public let socket: DHTSocket
  /// Where it goes.
  public let to: DHTAddress
  /// The payload.
  public let bytes: [UInt8]
  /// Whether it is to die after a few hops: it opens the own NAT, and must not disturb that of the receiver.
  package let isShortLived: Bool

  package init(socket: DHTSocket, to: DHTAddress, bytes: [UInt8], isShortLived: Bool = false) {
    (self.socket, self.to, self.bytes, self.isShortLived) = (socket, to, bytes, isShortLived)
  }
}
