import CompactEncoding
import UDX

/// A stream whose datagrams may be changed, lost and repeated on their way.
private final class FuzzEnd {
  let endpoint: UDXEndpoint
  let stream: UDXStream
  let address: SocketAddress<IPv4Address>
  var sent: [[UInt8]] = []
  var received: [UInt8] = []
  var hasEnded = false
  var isClosed = false

  init(_ port: UInt16) {
    var settings = UDXSettings()
    settings.windowByteCount = 50_000
    endpoint = UDXEndpoint(settings: settings)
    address = SocketAddress(host: IPv4Address(bits: 0x7f00_0001), port: port)
    guard let stream = endpoint.makeStream(id: UInt32(port)) else { preconditionFailure("the first id is free") }
    self.stream = stream
  }

  func turn(at now: UInt64) throws {
    repeat {
      while let event = endpoint.nextEvent() {
        try require(!isClosed, "an event follows the end of a stream")
        switch event {
        case .readable(let stream):
          try require(!hasEnded, "data follows the end")
          received += stream.read()
        case .ended:
          try require(!hasEnded, "a stream ends twice")
          hasEnded = true
        case .closed: isClosed = true
        case .message, .outputTaken, .moved: break
        }
      }
    } while endpoint.send(at: now) { datagrams in
      datagrams.forEach { sent.append(Array($0)) }
      return true
    }
  }
}

extension FuzzTarget {
  /// Headers, and two streams whose datagrams are changed or made up.
  static let udx = FuzzTarget(
    "udx", "datagrams of two streams, changed, lost, repeated and made up", maximumByteCount: 2048,
    memoryFactor: 4096,
    seeds: {
      var seeds: [[UInt8]] = [[0, 100, 2, 2, 2, 2], [0, 200, 1, 50, 4, 4, 2, 3, 2, 5, 2, 2, 6, 7, 2, 2, 2, 2]]
      for sample in try Samples.bytes(in: ["05-udx-packets"], limit: 200) where sample.count >= UDXHeader.byteCount {
        // To the stream 1, whatever it was for.
        let datagram = Array(sample[..<4]) + [1, 0, 0, 0] + Array(sample[8...])
        seeds.append([0, 20, 2, 8] + InputReader.pieces([datagram]) + [2, 2])
      }
      return seeds
    },
    run: { input in
      var reader = InputReader(input)
      let ends = [FuzzEnd(1), FuzzEnd(2)]
      for (end, peer) in zip(ends, ends.reversed()) {
        end.stream.connect(
          to: UDXPath(socket: UDXSocket(0), address: peer.address, streamID: UInt32(peer.address.port)))
      }
      var written: [[UInt8]] = [[], []]
      var now: UInt64 = 1
      var isForged = false
      func deliver(_ datagram: [UInt8], to index: Int) {
        _ = ends[index].endpoint.receive(datagram, from: ends[1 - index].address, on: UDXSocket(0), at: now)
      }
      while !reader.isAtEnd {
        let operation = reader.byte()
        let side = Int(operation >> 7)
        switch operation & 15 {
        case 0, 1:
          guard !ends[side].stream.isClosed, written[side].count < 100_000 else { break }
          let bytes = (0..<Int(reader.byte()) * 16).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ written[side].count) }
          ends[side].stream.write(bytes)
          written[side] += bytes
        case 3: ends[side].sent.removeFirst(min(ends[side].sent.count, 1 + reader.number(below: 8)))
        case 4: if let datagram = ends[side].sent.first { deliver(datagram, to: 1 - side) }
        case 5: ends[side].sent.reverse()
        case 6: now += reader.number() & 0xffff
        case 7: ends[side].stream.end()
        case 8:
          isForged = true
          deliver(reader.piece(), to: side)
        case 9:
          guard var datagram = ends[side].sent.first, !datagram.isEmpty else { break }
          isForged = true
          datagram[reader.number(below: min(datagram.count, 256))] ^= reader.byte()
          deliver(datagram, to: 1 - side)
        default:
          for end in ends {
            end.endpoint.expire(at: now)
            try end.turn(at: now)
          }
          for index in 0...1 {
            let datagrams = ends[index].sent
            ends[index].sent = []
            for datagram in datagrams { deliver(datagram, to: 1 - index) }
          }
          now += 1
        }
        for end in ends {
          try end.turn(at: now)
          try require(end.stream.unreadByteCount <= 50_000 + (64 << 10), "\(end.stream.unreadByteCount) bytes are kept")
        }
        if !isForged {
          for index in 0...1 {
            try require(written[index].starts(with: ends[1 - index].received), "other bytes arrive than were written")
          }
        }
      }
      return written[0].isEmpty && written[1].isEmpty ? .refused : .accepted
    })
}
