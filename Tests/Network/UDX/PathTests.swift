import CompactEncoding
import TestSupport
import Testing

@testable import UDX

/// Where datagrams may come from, and where they go.
@Suite struct PathTests {
  let stranger = Address(host: IPv4Address("127.0.0.1")!, port: 99)

  @Test func datagramsFromElsewhereAreNotRead() {
    let peer = HandmadePeer()
    #expect(peer.deliver(.data, 0, [1], from: stranger))
    #expect(peer.deliver(.data, 0, [1], on: UDXSocket(1)))
    #expect(peer.take().isEmpty && peer.received.isEmpty)
    peer.stream.admits = { [stranger] address, _ in address == stranger }
    #expect(peer.deliver(.data, 0, [1], from: stranger))
    peer.wait(2)
    #expect(peer.received == [1])
    #expect(peer.take().count == 1, "the answer goes to the path of the stream")
  }

  @Test func theHookMayConnect() {
    let peer = HandmadePeer(isConnected: false)
    let stream = peer.stream
    stream.admits = { [unowned stream] address, socket in
      stream.connect(to: UDXPath(socket: socket, address: address, streamID: 9))
      return true
    }
    peer.deliver(.data, 0, [1])
    peer.wait(2)
    #expect(peer.received == [1] && peer.take().map(\.header.streamID) == [9])
  }

  @Test func datagramsOfOthersAreNotOurs() {
    let peer = HandmadePeer()
    let other = UDXHeader(flags: .data, streamID: 6, window: 0, sequence: 0, acknowledgement: 0)
    for datagram in [[], [0x03], [0x13, 1, 2, 3], other.encoded(), Array(other.encoded().dropLast())] {
      #expect(!peer.endpoint.receive(datagram, from: peer.address, on: UDXSocket(0), at: 0))
    }
  }

  /// A stream continues between new addresses while data flows, and both paths lose packets.
  @Test(arguments: 1...5) func aStreamMoves(seed: UInt64) throws {
    let couple = Couple(seed: seed, link: Link(delay: 20, jitter: 5, loss: 0.05))
    let (forth, back) = (pattern(300_000), pattern(200_000))
    couple.toB.write(forth)
    couple.toA.write(back)
    couple.network.run(milliseconds: 100)
    #expect(couple.b.received[2]?.count ?? 0 < forth.count)

    // The same endpoints at other addresses.
    let (newA, newB) = (Address(host: couple.a.address.host, port: 11), Address(host: couple.a.address.host, port: 12))
    couple.network.alias(newA, of: couple.a)
    couple.network.alias(newB, of: couple.b)
    couple.toB.move(to: UDXPath(socket: UDXSocket(1), address: newB, streamID: 2))
    couple.toA.move(to: UDXPath(socket: UDXSocket(1), address: newA, streamID: 1))
    #expect(
      couple.network.run(until: {
        couple.b.received[2]?.count == forth.count && couple.a.received[1]?.count == back.count
      }))
    #expect(couple.b.received[2] == forth && couple.a.received[1] == back)
    couple.network.run(milliseconds: 5000)
    #expect(couple.a.events == ["moved 1"] && couple.b.events == ["moved 2"])

    // The old path is a stranger's from here on.
    couple.network.forget()
    couple.toB.write([1])
    couple.network.run(milliseconds: 1000)
    #expect(couple.network.sent.allSatisfy { [newA, newB].contains($0.to) })
    #expect(couple.toB.previousPath == nil && couple.toA.previousPath == nil)
  }

  /// Packets on their way are repeated on the old path first, then on the new one.
  @Test func packetsOfADeadPathTakeTheNewOne() {
    let couple = Couple()
    couple.toB.write([1])
    couple.network.run(milliseconds: 100)
    couple.network.link.loss = 1
    couple.toB.write([2])
    couple.network.run(milliseconds: 5)
    couple.network.link.loss = 0
    let newB = Address(host: couple.a.address.host, port: 12)
    couple.network.alias(newB, of: couple.b)
    couple.network.remove(couple.b.address)
    couple.toA.admits = { _, socket in socket.number == 1 }
    couple.toB.move(to: UDXPath(socket: UDXSocket(0), address: newB, streamID: 2))
    #expect(couple.network.run(milliseconds: 3000, until: { couple.b.received[2] == [1, 2] }))
  }

  /// A relay repeats the steps of the relay in the reference's captures.
  @Test func aRelayPassesDatagramsOn() {
    let network = TestNetwork()
    let (a, relay, c) = (TestNode(network, port: 1), TestNode(network, port: 2), TestNode(network, port: 3))
    let (atA, atC) = (a.endpoint.makeStream(id: 100)!, c.endpoint.makeStream(id: 400)!)
    let (r1, r2) = (relay.endpoint.makeStream(id: 200)!, relay.endpoint.makeStream(id: 300)!)
    atA.connect(to: relay.path(200))
    atC.connect(to: relay.path(300))
    r1.connect(to: a.path(100))
    r2.connect(to: c.path(400))
    r1.relay(to: r2)
    r2.relay(to: r1)
    let bytes = pattern(100_000)
    atA.write(bytes)
    atC.write([7])
    #expect(network.run(until: { c.received[400]?.count == bytes.count && a.received[100] == [7] }))
    #expect(c.received[400] == bytes)
    atA.destroy()
    network.run(milliseconds: 1000)
    #expect(c.events == ["closed 400 the peer has reset the stream"])
    #expect(relay.endpoint.streamCount == 0)
  }
}
