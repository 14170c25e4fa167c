import CompactEncoding
import TestSupport

@testable import UDX

/// A peer whose datagrams a test writes by hand, with the stream that it talks to: 5 here, 9 there.
final class HandmadePeer {
  let endpoint: UDXEndpoint
  let stream: UDXStream
  let address = Address(host: IPv4Address("127.0.0.1")!, port: 9)
  var now: UInt64 = 1000
  /// The datagrams that the stream has sent since ``take()``.
  private var sent: [(header: UDXHeader, payload: [UInt8])] = []
  var received: [UInt8] = []
  var events: [UDXEvent] = []
  var isReading = true

  init(settings: UDXSettings = UDXSettings(), isConnected: Bool = true) {
    endpoint = UDXEndpoint(settings: settings)
    stream = endpoint.makeStream(id: 5)!
    if isConnected { connect() }
  }

  func connect() { stream.connect(to: UDXPath(socket: UDXSocket(0), address: address, streamID: 9)) }

  /// Hands the stream one datagram, without a turn for it to answer.
  @discardableResult
  func deliver(
    _ flags: UDXFlags, _ sequence: UInt32 = 0, ack: UInt32 = 0, window: UInt32 = 4 << 20, offset: UInt8 = 0,
    _ payload: [UInt8] = [], from source: Address? = nil, on socket: UDXSocket = UDXSocket(0)
  ) -> Bool {
    let header = UDXHeader(
      flags: flags, dataOffset: offset, streamID: 5, window: window, sequence: sequence, acknowledgement: ack)
    return endpoint.receive(header.encoded() + payload, from: source ?? address, on: socket, at: now)
  }

  func turn() {
    repeat {
      while let event = endpoint.nextEvent() {
        events.append(event)
        if case .readable = event, isReading { received += stream.read() }
      }
    } while endpoint.send(at: now) { datagrams in
      datagrams.forEach { bytes in
        sent.append((try! UDXHeader(decoding: Array(bytes)), Array(bytes.dropFirst(UDXHeader.byteCount))))
      }
      return true
    }
  }

  /// Lets the time pass, with all deadlines in it.
  func wait(_ milliseconds: UInt64) {
    let end = now + milliseconds
    turn()
    while let deadline = endpoint.nextDeadline, deadline <= end {
      now = max(now, deadline)
      endpoint.expire(at: now)
      turn()
    }
    now = end
  }

  /// The datagrams that the stream has sent since the last call.
  func take() -> [(header: UDXHeader, payload: [UInt8])] {
    turn()
    defer { sent = [] }
    return sent
  }
}
