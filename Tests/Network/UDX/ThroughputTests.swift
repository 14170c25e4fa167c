import TestSupport
import Testing

@testable import UDX

/// How much of a link streams use: 100 Mbit/s and 50 ms there and back.
@Suite struct ThroughputTests {
  static let rate = 12_500

  static func link(loss: Double = 0) -> Link {
    Link(delay: 25, loss: loss, capacity: (bytesPerMillisecond: rate, queue: 50 * rate))
  }

  /// The share of the link that the data of each stream gets in the last of some seconds.
  static func shares(streams: Int, link: Link, seconds: UInt64, of measured: UInt64, seed: UInt64 = 1) -> [Double] {
    let network = TestNetwork(seed: seed)
    network.link = link
    network.records = false
    let (a, b) = (TestNode(network, port: 1), TestNode(network, port: 2))
    b.keepsBytes = false
    let bytes = [UInt8](repeating: 1, count: 1 << 20)
    a.onOutputTaken = { $0.write(bytes) }
    for id in 1...UInt32(streams) {
      let (there, here) = (a.endpoint.makeStream(id: id)!, b.endpoint.makeStream(id: id)!)
      there.connect(to: b.path(id))
      here.connect(to: a.path(id))
      there.write(bytes)
      // The others begin later.
      network.run(milliseconds: 300)
    }
    network.run(milliseconds: 1000 * (seconds - measured))
    let before = b.receivedCount
    network.run(milliseconds: 1000 * measured)
    return (1...UInt32(streams)).map { id in
      Double(b.receivedCount[id]! - before[id]!) / Double(1000 * measured * UInt64(rate))
    }
  }

  @Test func aLinkWithoutLossIsUsed() {
    let shares = Self.shares(streams: 1, link: Self.link(), seconds: 4, of: 3)
    #expect(shares[0] >= 0.9, "\(shares)")
  }

  @Test func randomLossesCostLittle() {
    let shares = Self.shares(streams: 1, link: Self.link(loss: 0.01), seconds: 4, of: 3)
    #expect(shares[0] >= 0.5, "\(shares)")
  }

  @Test func twoStreamsShareALink() {
    let shares = Self.shares(streams: 2, link: Self.link(), seconds: 8, of: 3)
    #expect(shares.max()! <= 2 * shares.min()! && shares[0] + shares[1] >= 0.85, "\(shares)")
  }
}
