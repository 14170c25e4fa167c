public import ByteCoding

/// One of the sockets of a node. The caller numbers them.
public struct UDXSocket: Hashable, Sendable {
  public let number: UInt32

  /// Names a socket.
  public init(_ number: UInt32) { self.number = number }
}

/// Where the datagrams of a stream go.
public struct UDXPath: Hashable, Sendable {
  /// The socket of this node that they leave from.
  public var socket: UDXSocket
  /// The address of the peer.
  public var address: SocketAddress<IPv4Address>
  /// The id that the peer has given to the stream.
  public var streamID: UInt32

  public init(socket: UDXSocket, address: SocketAddress<IPv4Address>, streamID: UInt32) {
    self.socket = socket
    self.address = address
    self.streamID = streamID
  }
}

/// Datagrams of one size for one address, one after another. The last one may be shorter.
///
/// A socket with segmentation offload takes them in one call: there are at most 64, and less than 64 KiB.
public struct UDXDatagrams {
  /// The socket to send them from.
  public let socket: UDXSocket
  /// Where to send them.
  public let address: SocketAddress<IPv4Address>
  /// The size of each datagram but the last.
  public let datagramByteCount: Int
  /// All of them; valid during the call that hands them out.
  public let bytes: UnsafeRawBufferPointer

  /// Calls `body` with one datagram after the other.
  public func forEach(_ body: (UnsafeRawBufferPointer) -> Void) {
    for start in stride(from: 0, to: bytes.count, by: datagramByteCount) {
      body(UnsafeRawBufferPointer(rebasing: bytes[start..<min(start + datagramByteCount, bytes.count)]))
    }
  }
}
