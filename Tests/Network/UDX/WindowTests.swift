import TestSupport
import Testing

@testable import UDX

/// A reader that stops, and a writer that waits for it.
@Suite struct WindowTests {
  @Test func theWriterGoesOnWithinOneRoundTrip() {
    var settings = UDXSettings()
    settings.windowByteCount = 200_000
    let couple = Couple(link: Link(delay: 20), settings: settings)
    couple.b.isReading = false
    couple.toB.write([UInt8](repeating: 1, count: 1_000_000))
    couple.network.run(milliseconds: 5_700)
    #expect((200_000...200_000 + UDXStream.slackByteCount).contains(couple.toA.unreadByteCount))
    #expect(couple.toB.unsentByteCount > 700_000)

    couple.b.isReading = true
    couple.b.read(couple.toA)
    let before = couple.b.receivedCount[2] ?? 0
    let start = couple.network.now
    #expect(couple.network.run(until: { couple.b.receivedCount[2] ?? 0 > before }))
    #expect(couple.network.now - start <= 40)
    #expect(couple.network.run(until: { couple.b.receivedCount[2] == 1_000_000 }))
  }

  @Test func aClosedWindowIsAskedForUntilItOpens() {
    let peer = HandmadePeer()
    peer.deliver([], window: 0)
    peer.stream.write([1])
    #expect(peer.take().map(\.header.flags) == [.heartbeat])
    for _ in 0..<20 {
      peer.wait(2000)
      #expect(peer.take().allSatisfy { $0.header.flags == .heartbeat })
      peer.deliver([], window: 0)
    }
    #expect(!peer.stream.isClosed)
    peer.deliver([], window: 100)
    #expect(peer.take().map(\.header.flags) == [.data])
    #expect(peer.endpoint.nextDeadline != nil)
  }

  @Test func aPeerThatDoesNotAnswerWithAClosedWindowIsDead() {
    let peer = HandmadePeer()
    peer.deliver([], window: 0)
    peer.stream.write([1])
    peer.wait(12_000)
    #expect(!peer.stream.isClosed)
    peer.wait(2_000)
    #expect(peer.stream.isClosed && peer.endpoint.nextDeadline == nil)
  }

  /// Older peers send a packet for each write although the window is 0.
  @Test func aFewPacketsBeyondTheWindowAreTaken() {
    var settings = UDXSettings()
    settings.windowByteCount = 10_000
    let peer = HandmadePeer(settings: settings)
    peer.isReading = false
    for sequence in 0..<20 { peer.deliver(.data, UInt32(sequence), [UInt8](repeating: 1, count: 1000)) }
    let last = peer.take().last
    #expect(last?.header.acknowledgement == 20 && last?.header.window == 0)
    peer.received = peer.stream.read()
    #expect(peer.received.count == 20_000)
    #expect(peer.take().map(\.header.window) == [10_000], "the peer hears that there is room again")
  }

  @Test func aPacketIsAlwaysOnItsWayUnlessTheWindowIsClosed() {
    let peer = HandmadePeer()
    peer.deliver([], window: 10)
    peer.stream.write([UInt8](repeating: 1, count: 30))
    #expect(peer.take().map(\.payload.count) == [10])
    peer.deliver([], ack: 1, window: 10)
    #expect(peer.take().map(\.payload.count) == [10])
  }

  @Test func theWriterHearsWhenOutputWasTaken() {
    let couple = Couple()
    var written = 0
    func fill(_ stream: UDXStream) {
      while stream.unsentByteCount < 1 << 20, written < 5 << 20 {
        stream.write([UInt8](repeating: 1, count: 65_536))
        written += 65_536
      }
    }
    couple.a.onOutputTaken = fill
    fill(couple.toB)
    #expect(couple.network.run(until: { couple.b.receivedCount[2] == 5 << 20 }))
  }
}
