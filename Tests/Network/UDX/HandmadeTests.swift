import CompactEncoding
import JSON
import TestSupport
import Testing

@testable import UDX

/// Datagrams that were written by hand and sent to a stream of the reference: ours reacts in the same way, apart from
/// fewer acknowledgements and complete lists of ranges.
@Suite struct HandmadeTests {
  static let scenarios: [String] = try! Vectors.load("05-udx-packets").at("handmade").list("scenarios")
    .map { try $0.text("scenario") }

  @Test(arguments: scenarios) func reactions(name: String) throws {
    let scenarios = try Vectors.load("05-udx-packets").at("handmade").list("scenarios")
    let scenario = try #require(scenarios.first { $0["scenario"]?.string == name })
    let peer = Address(host: IPv4Address("127.0.0.1")!, port: 9)
    let endpoint = UDXEndpoint()
    let stream = try #require(
      endpoint.makeStream(
        id: UInt32(try scenario.number("localStreamId")), firstSequence: UInt32(try scenario.number("initialSeq")),
        firstRemoteSequence: UInt32(try scenario.number("initialAck"))))
    stream.connect(
      to: UDXPath(
        socket: UDXSocket(0), address: peer, streamID: UInt32(try scenario.number("remoteStreamId"))))
    var now: UInt64 = 1000
    var replies: [[UInt8]] = []
    var events: [JSON] = []
    func turn() {
      repeat {
        while let event = endpoint.nextEvent() {
          switch event {
          case .readable(let stream): events.append(["data": .string(String(decoding: stream.read(), as: UTF8.self))])
          case .message(_, let bytes): events.append(["message": .string(String(decoding: bytes, as: UTF8.self))])
          case .ended: events.append("end")
          case .closed(_, let error):
            if error == .reset { events.append(["error": "ECONNRESET"]) }
            events.append("close")
          case .outputTaken, .moved: break
          }
        }
      } while endpoint.send(at: now) { datagrams in
        datagrams.forEach { replies.append(Array($0)) }
        return true
      }
    }
    for step in try scenario.list("steps") {
      let note = try step.text("note")
      (replies, events) = ([], [])
      if step["send"]?.string != nil {
        let datagram = try step.hex("send")
        if !endpoint.receive(datagram, from: peer, on: UDXSocket(0), at: now) {
          events.append(["passedToDatagramHandler": .string(Hex.encode(datagram))])
        }
      } else if try step.text("write") == "end()" {
        stream.end()
      } else {
        stream.write(Array(try step.text("write").utf8))
      }
      turn()
      let expected = try step.list("replies")
      // An acknowledgement may take 2 ms; a step with several replies waits for timeouts.
      let end = now + (expected.count > 1 ? 4000 : 5)
      while let deadline = endpoint.nextDeadline, deadline <= end, replies.count < max(1, expected.count) {
        now = max(now, deadline)
        endpoint.expire(at: now)
        turn()
      }
      now = max(now, end)
      #expect(text(events) == text(try step.list("events")), "\(note)")
      #expect(replies.count == expected.count, "\(note)")
      for (reply, expected) in zip(replies, expected) {
        let expected = try expected.datagram("bytes")
        let header = try UDXHeader(decoding: expected)
        guard header.flags.isDisjoint(with: [.data, .end]) else {
          #expect(reply == expected, "\(note)")
          continue
        }
        // The reference stops its list of ranges early; ours has all of them.
        let ours = try UDXHeader(decoding: reply)
        #expect(ours.acknowledgement == header.acknowledgement && ours.sequence == header.sequence, "\(note)")
        #expect(ours.flags.isSubset(of: .ranges) && ours.streamID == header.streamID, "\(note)")
        #expect(ours.window == header.window, "\(note)")
        let known = ranges(reply)
        #expect(ranges(expected).allSatisfy(known.contains), "\(note)")
      }
    }
  }

  private func ranges(_ datagram: [UInt8]) -> [[UInt8]] {
    stride(from: UDXHeader.byteCount, to: datagram.count, by: 8).map { Array(datagram[$0..<$0 + 8]) }
  }

  /// Events as text. Data in several pieces is one text; empty data is none.
  private func text(_ events: [JSON]) -> String {
    let data = events.compactMap { $0["data"]?.string }.joined()
    return data + "|" + events.filter { $0["data"] == nil }.map { $0.text() }.joined(separator: ",")
  }
}
