import CompactEncoding
import Glibc
import Synchronization
import Transport
import UDX

/// One end of a UDX stream between two processes on the loopback.
final class SocketStream: Sendable {
  /// The argument that makes this program the sender. The address of the receiver follows.
  static let senderOption = "--udx-sender"

  private let loop = TransportLoop()
  private let socket: DatagramSocket
  private let receivedCount = Atomic(0)

  /// - Parameter receiver: where to send without end; nil to receive.
  private init(receiver: DatagramSocket.Address?) throws {
    socket = try DatagramSocket(on: loop, address: .init(host: IPv4Address(bits: 0x7f00_0001), port: 0))
    try blocking { [self] in try await socket.start { self.actions(receiver) } }
  }

  private func actions(_ receiver: DatagramSocket.Address?) -> DatagramSocket.Actions {
    let endpoint = UDXEndpoint()
    let stream = endpoint.makeStream(id: 1)!
    let bytes = [UInt8](repeating: 7, count: 65_536)
    func connect(_ address: DatagramSocket.Address) {
      if stream.path == nil { stream.connect(to: UDXPath(socket: UDXSocket(0), address: address, streamID: 1)) }
    }
    receiver.map(connect)
    return .init { datagram, sender in
      connect(sender)
      _ = endpoint.receive(datagram, from: sender, on: UDXSocket(0), at: DatagramSocket.now)
    } advance: { [self] in
      let time = DatagramSocket.now
      endpoint.expire(at: time)
      repeat {
        while endpoint.nextEvent() != nil { stream.read { receivedCount.add($0.byteCount, ordering: .relaxed) } }
        while receiver != nil, !stream.isClosed, stream.unsentByteCount < 256 << 10 { stream.write(bytes) }
      } while endpoint.send(at: time, { socket.send($0.bytes, ofSize: $0.datagramByteCount, to: $0.address) })
      return endpoint.nextDeadline
    }
  }

  /// Sends until the process is stopped, or for a minute.
  static func send(to address: String) throws {
    let stream = try SocketStream(receiver: DatagramSocket.Address(address))
    withExtendedLifetime(stream) { _ = sleep(60) }
  }

  /// Starts a sender, and counts the gigabytes that arrive.
  static func receive(for budget: Double) throws -> Sample {
    let stream = try SocketStream(receiver: nil)
    let start = now()
    let sender = try Program("/proc/self/exe", [senderOption, "\(stream.socket.address)"])
    usleep(UInt32(budget * 1e6))
    sender.stop()
    let sample = Sample(operations: Double(stream.receivedCount.load(ordering: .relaxed)) / 1e9, seconds: now() - start)
    try blocking { await stream.loop.shutdown() }
    return sample
  }
}
