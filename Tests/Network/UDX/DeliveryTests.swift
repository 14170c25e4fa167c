import TestSupport
import Testing

@testable import UDX

/// Streams over networks of all kinds.
@Suite struct DeliveryTests {
  @Test(arguments: 1...20)
  func dataArrivesWholeAndInOrder(seed: UInt64) throws {
    let link = Link(delay: seed % 2 == 0 ? 1000 : 20, jitter: seed % 3 * 10, loss: 0.2, duplication: 0.1)
    let couple = Couple(seed: seed, link: link)
    let (forth, back) = (pattern(60_000), pattern(30_000))
    couple.toB.write(forth)
    couple.toA.write(back)
    couple.toB.end()
    couple.toA.end()
    let isDone = couple.network.run(milliseconds: 600_000) {
      couple.a.received[1]?.count == back.count && couple.b.received[2]?.count == forth.count
    }
    #expect(isDone, "seed \(seed): \(couple.a.events), \(couple.b.events)")
    #expect(couple.b.received[2] == forth && couple.a.received[1] == back, "seed \(seed)")
  }

  /// After the last loss, no packet is sent twice.
  @Test(arguments: 1...10) func nothingIsRepeatedForNoReason(seed: UInt64) {
    let couple = Couple(seed: seed, link: Link(delay: 20, loss: 0.1))
    couple.toB.write(pattern(100_000))
    #expect(couple.network.run(until: { couple.toB.unacknowledgedByteCount == 0 }))
    couple.network.link.loss = 0
    couple.network.forget()
    for size in [1, 1000, 200_000, 10, 50_000] {
      couple.toB.write(pattern(size))
      couple.network.run(milliseconds: 1500)
    }
    let numbers = couple.network.sent.filter { $0.header.flags.contains(.data) }.map(\.header.sequence)
    #expect(numbers.count > 200 && Set(numbers).count == numbers.count, "seed \(seed)")
  }

  /// Packets that only overtake each other are seldom repeated.
  @Test func reorderingIsLearnt() {
    let couple = Couple(link: Link(delay: 40, jitter: 8))
    couple.toB.write(pattern(500_000))
    #expect(couple.network.run(until: { couple.toB.unacknowledgedByteCount == 0 }))
    let numbers = couple.network.sent.filter { $0.header.flags.contains(.data) }.map(\.header.sequence)
    #expect(Double(numbers.count - Set(numbers).count) < 0.05 * Double(numbers.count))
  }

  /// Writes of one turn share datagrams, and the end goes with the last bytes.
  @Test func writesOfOneTurnShareDatagrams() {
    let peer = HandmadePeer()
    for _ in 0..<10 { peer.stream.write([UInt8](repeating: 1, count: 200)) }
    peer.stream.end()
    let sent = peer.take()
    #expect(sent.map(\.payload.count) == [1152, 848])
    #expect(sent.map(\.header.flags) == [.data, [.data, .end]])
  }

  /// Padding between header and data, with which older peers try larger datagrams.
  @Test func datagramsOfAnySizeAreTaken() {
    let peer = HandmadePeer()
    let padding = [UInt8](repeating: 0, count: 255)
    peer.deliver(.data, 0, offset: 255, padding + [UInt8](repeating: 1, count: 1472 - 20 - 255))
    peer.deliver(.data, 1, [UInt8](repeating: 2, count: 2028))
    peer.turn()
    #expect(peer.received == [UInt8](repeating: 1, count: 1197) + [UInt8](repeating: 2, count: 2028))
  }

  @Test func anIdleStreamHasNoTimer() {
    let couple = Couple()
    for id in 10..<74 {
      let (there, here) = (couple.a.endpoint.makeStream(id: UInt32(id))!, couple.b.endpoint.makeStream(id: UInt32(id))!)
      there.connect(to: couple.b.path(UInt32(id)))
      here.connect(to: couple.a.path(UInt32(id)))
      there.write([1])
      here.write([2])
    }
    couple.network.run(milliseconds: 3000)
    #expect(couple.a.endpoint.nextDeadline == nil && couple.b.endpoint.nextDeadline == nil)
    #expect(couple.a.wakeCount < 10 && couple.b.wakeCount < 10)
  }

  @Test func messagesAreSentWhetherOrNotAnyAreRead() {
    let couple = Couple()
    couple.a.isReading = false
    #expect(couple.toB.sendMessage([1, 2, 3]))
    couple.network.run(milliseconds: 100)
    #expect(couple.network.sent.map { Array($0.payload) } == [[1, 2, 3]])
    #expect(couple.network.sent.first?.header.flags == .message)
  }

  @Test func aSlowStreamWakesForItsPacketsAndNotEachMillisecond() {
    let couple = Couple()
    couple.network.link = Link(delay: 100, capacity: (bytesPerMillisecond: 20, queue: 50_000))
    couple.toB.write([UInt8](repeating: 1, count: 200 * UDXStream.payloadByteCount))
    #expect(couple.network.run { couple.toB.unacknowledgedByteCount == 0 })
    #expect(couple.a.wakeCount <= 400)
  }
}
