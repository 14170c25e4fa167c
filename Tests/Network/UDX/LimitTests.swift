import CompactEncoding
import TestSupport
import Testing

@testable import UDX

/// Limits of the memory that strangers can use at a node.
@Suite struct LimitTests {
  @Test func packetsAfterGapsFitIntoTheWindow() {
    var settings = UDXSettings()
    settings.windowByteCount = 100_000
    let peer = HandmadePeer(settings: settings)
    var random = SeededGenerator(seed: 6)
    for round in 0..<60_000 {
      let sequence =
        round % 2 == 0 ? UInt32.random(in: 1...40_000, using: &random) : UInt32(truncatingIfNeeded: random.next())
      peer.deliver(.data, sequence | 1, [UInt8](repeating: 1, count: round % 1400))
      #expect(peer.stream.arrivals.byteCount <= 100_000)
      if round % 100 == 0 { _ = peer.take() }
    }
    #expect(peer.stream.arrivals.byteCount > 90_000)
    #expect(peer.received.isEmpty)
  }

  @Test func emptyPacketsAfterGapsAreCounted() {
    let peer = HandmadePeer()
    for sequence in 1...60_000 { peer.deliver(.data, UInt32(2 * sequence)) }
    #expect(peer.stream.arrivals.ranges.count < Arrivals.maximumDistance)
  }

  @Test func unreadDataStaysWithinTheWindowAndALittle() {
    var settings = UDXSettings()
    settings.windowByteCount = 100_000
    let peer = HandmadePeer(settings: settings)
    peer.isReading = false
    var sequence: UInt32 = 0
    for _ in 0..<1000 {
      peer.deliver(.data, sequence, [UInt8](repeating: 1, count: 1000))
      sequence = peer.take().last?.header.acknowledgement ?? sequence + 1
    }
    #expect((100_000...100_000 + UDXStream.slackByteCount).contains(peer.stream.unreadByteCount))
    #expect(peer.stream.window == 0)
  }

  @Test func allStreamsTogetherHaveALimit() {
    var settings = UDXSettings()
    settings.maximumInputByteCount = 1_000_000
    let endpoint = UDXEndpoint(settings: settings)
    let address = Address(host: IPv4Address("127.0.0.1")!, port: 9)
    let streams = (0..<10).map { endpoint.makeStream(id: $0)! }
    for stream in streams {
      stream.connect(to: UDXPath(socket: UDXSocket(0), address: address, streamID: 1))
      for sequence in 0..<1000 {
        let header = UDXHeader(
          flags: .data, streamID: stream.id, window: 0, sequence: UInt32(sequence), acknowledgement: 0)
        let datagram = header.encoded() + [UInt8](repeating: 1, count: 1000)
        #expect(endpoint.receive(datagram, from: address, on: UDXSocket(0), at: 1))
      }
    }
    let kept = streams.map(\.unreadByteCount)
    let own = UDXStream.reservedByteCount + UDXStream.slackByteCount
    #expect(kept.reduce(0, +) <= 1_000_000 + 10 * own)
    #expect(kept.allSatisfy { $0 >= UDXStream.reservedByteCount }, "each stream has some room: \(kept)")
    for stream in streams { stream.destroy() }
    #expect(streams[0].agenda.inputByteCount == 0 || streams.allSatisfy { !$0.input.isEmpty })
  }

  @Test func messagesThatNobodyTakesAreDropped() {
    let peer = HandmadePeer()
    for _ in 0..<10_000 { peer.deliver(.message, 0, [UInt8](repeating: 1, count: 1000)) }
    var count = 0
    while peer.endpoint.nextEvent() != nil { count += 1 }
    #expect((900...1100).contains(count))
    peer.deliver(.message, 0, [1])
    #expect(peer.endpoint.nextEvent() != nil)
  }

  @Test func answersThatNoSocketTakesAreFew() {
    let peer = HandmadePeer()
    for _ in 0..<100_000 {
      peer.deliver(.heartbeat)
      _ = peer.endpoint.send(at: peer.now) { _ in false }
    }
    var byteCount = 0
    _ = peer.endpoint.send(at: peer.now) {
      byteCount += $0.bytes.count
      return true
    }
    #expect(byteCount <= 2 * UDXHeader.byteCount)
  }

  @Test func dataBeforeTheConnectionIsKeptForAWhile() {
    let peer = HandmadePeer(isConnected: false)
    #expect(peer.deliver(.data, 0, [1]))
    #expect(peer.stream.unreadByteCount == 0, "the stream was not admitted")

    var asked = 0
    peer.stream.admits = { _, _ in
      asked += 1
      return true
    }
    peer.deliver(.data, 0, [1])
    peer.deliver(.data, 1, [2])
    #expect(asked == 2 && peer.take().isEmpty && peer.received.isEmpty)
    #expect(peer.endpoint.nextDeadline == peer.now + 10_000)
    peer.wait(9_999)
    #expect(peer.stream.unreadByteCount == 2)
    peer.wait(1)
    #expect(peer.stream.unreadByteCount == 0 && peer.endpoint.nextDeadline == nil)

    // The peer sends it again, as it has no acknowledgement.
    peer.deliver(.data, 0, [1])
    peer.deliver(.data, 1, [2])
    peer.deliver(.data, 2, [3])
    peer.connect()
    #expect(peer.take().map(\.header.acknowledgement) == [3])
    #expect(peer.received == [1, 2, 3])
  }

  @Test func dataBeforeTheConnectionFitsIntoTheWindow() {
    var settings = UDXSettings()
    settings.windowByteCount = 100_000
    let peer = HandmadePeer(settings: settings, isConnected: false)
    peer.stream.admits = { _, _ in true }
    for sequence in 0..<1000 { peer.deliver(.data, UInt32(sequence), [UInt8](repeating: 1, count: 1000)) }
    #expect(peer.stream.unreadByteCount <= 100_000 + UDXStream.slackByteCount)
  }
}
