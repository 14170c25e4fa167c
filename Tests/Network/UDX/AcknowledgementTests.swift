import CompactEncoding
import TestSupport
import Testing

@testable import UDX

/// One acknowledgement for all that a read brought, at most 2 ms late, at once for gaps and the end.
@Suite struct AcknowledgementTests {
  let peer = HandmadePeer()

  @Test func packetsInOrderShareOneAfterTwoMilliseconds() {
    for sequence in 0..<5 { peer.deliver(.data, UInt32(sequence), [1]) }
    #expect(peer.take().isEmpty)
    #expect(peer.endpoint.nextDeadline == peer.now + 2)
    peer.wait(2)
    #expect(peer.take().map(\.header.acknowledgement) == [5])
    #expect(peer.endpoint.nextDeadline == nil)
  }

  @Test func manyPacketsAreAcknowledgedAtOnce() {
    for sequence in 0..<32 { peer.deliver(.data, UInt32(sequence), [1]) }
    #expect(peer.take().map(\.header.acknowledgement) == [32])
  }

  @Test func gapsAreToldAtOnce() {
    peer.deliver(.data, 1, [1])
    peer.deliver(.data, 3, [1])
    peer.deliver(.data, 4, [1])
    let told = peer.take()
    #expect(told.map(\.header.flags) == [.ranges])
    #expect(told.first?.payload == UDXRange(start: 1, end: 2).encoded() + UDXRange(start: 3, end: 5).encoded())
    peer.deliver(.data, 0, [1])
    #expect(peer.take().map(\.header.acknowledgement) == [2])
    peer.deliver(.data, 2, [1])
    #expect(peer.take().map(\.header.acknowledgement) == [5], "the packet that fills the last gap")
  }

  @Test func theEndIsAcknowledgedAtOnce() {
    peer.deliver(.end)
    #expect(peer.take().map(\.header.acknowledgement) == [1])
  }

  @Test func dataCarriesTheAcknowledgement() {
    peer.deliver(.data, 0, [1])
    peer.stream.write([2])
    let sent = peer.take()
    #expect(sent.map(\.header.flags) == [.data] && sent.first?.header.acknowledgement == 1)
    peer.deliver([], 1, ack: 1)
    peer.wait(10)
    #expect(peer.take().isEmpty)
  }

  /// A datagram has room for 50 ranges. Others follow.
  @Test func allRangesAreTold() {
    for gap in 1...60 { peer.deliver(.data, UInt32(2 * gap), [1]) }
    let told = peer.take()
    #expect(told.map(\.payload.count) == [50 * 8, 10 * 8] && told.allSatisfy { $0.header.flags == .ranges })
    #expect(told.last?.payload.suffix(8) == UDXRange(start: 120, end: 121).encoded()[...])
  }
}
