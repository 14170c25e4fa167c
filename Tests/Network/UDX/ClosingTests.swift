import TestSupport
import Testing

@testable import UDX

/// The ways in which a stream ends.
@Suite struct ClosingTests {
  @Test func bothSidesEndWithoutAnError() {
    let couple = Couple()
    couple.toB.write([1, 2, 3])
    couple.toB.end()
    couple.network.run(milliseconds: 500)
    #expect(couple.b.events == ["ended 2"] && couple.a.events == [])
    #expect(!couple.toB.isClosed)
    couple.toA.write([4])
    couple.toA.end()
    couple.network.run(milliseconds: 500)
    #expect(couple.a.events == ["ended 1", "closed 1"] && couple.b.events == ["ended 2", "closed 2"])
    #expect(couple.a.received[1] == [4] && couple.b.received[2] == [1, 2, 3])
    #expect(couple.a.endpoint.streamCount == 0 && couple.b.endpoint.streamCount == 0)
  }

  @Test func anEndWaitsUntilEverythingIsRead() {
    let couple = Couple()
    couple.b.isReading = false
    couple.toB.write([1])
    couple.toB.end()
    couple.toA.end()
    couple.network.run(milliseconds: 500)
    #expect(couple.toA.isClosed && couple.b.events == [])
    couple.b.read(couple.toA)
    couple.b.turn()
    #expect(couple.b.received[2] == [1] && couple.b.events == ["ended 2", "closed 2"])
  }

  @Test func aDestroyedStreamResetsThePeer() {
    let couple = Couple()
    couple.toB.write([1])
    couple.network.run(milliseconds: 100)
    couple.toB.destroy()
    couple.network.run(milliseconds: 100)
    #expect(couple.b.events == ["closed 2 the peer has reset the stream"] && couple.a.events == [])
  }

  @Test func bothSidesDestroyAtTheSameTime() {
    let couple = Couple()
    couple.toB.destroy()
    couple.toA.destroy()
    couple.network.run(milliseconds: 100)
    #expect(couple.a.events == [] && couple.b.events == [])
    #expect(couple.a.foreignCount == 1 && couple.b.foreignCount == 1)
  }

  @Test func aLostLastAcknowledgementEndsInTime() {
    let couple = Couple()
    couple.toB.write([1])
    couple.toB.end()
    couple.network.run(milliseconds: 100)
    couple.toA.end()
    // The end arrives; its acknowledgement does not.
    couple.network.run(milliseconds: 5)
    couple.network.link.loss = 1
    let start = couple.network.now
    #expect(couple.network.run(until: { couple.toA.isClosed }))
    couple.b.turn()
    #expect(couple.b.events == ["ended 2", "closed 2"] && couple.a.events == ["ended 1", "closed 1"])
    #expect(couple.network.now - start <= 14_000)
  }

  @Test(arguments: [0, 10, 200]) func aDeadPeerIsNoticed(delay: UInt64) {
    let couple = Couple(link: Link(delay: delay))
    for _ in 0..<5 {
      couple.toB.write([1])
      couple.network.run(milliseconds: 1000)
    }
    couple.network.link.loss = 1
    let start = couple.network.now
    couple.toB.write([1])
    // More writes do not keep the stream alive.
    while !couple.toB.isClosed, couple.network.now < start + 60_000 {
      couple.network.run(milliseconds: 100)
      couple.toB.write([1])
    }
    couple.a.turn()
    #expect((13_000...14_200).contains(couple.network.now - start), "\(couple.network.now - start)")
    #expect(couple.a.events == ["closed 1 the peer no longer answers"])
  }

  @Test func aPeerThatNeverAnsweredIsGivenUp() {
    let couple = Couple(link: Link(loss: 1))
    couple.toB.write([1])
    let start = couple.network.now
    #expect(couple.network.run(until: { couple.toB.isClosed }))
    #expect((13_000...14_000).contains(couple.network.now - start))
  }
}
