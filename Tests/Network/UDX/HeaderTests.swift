import CompactEncoding
import JSON
import TestSupport
import Testing

@testable import UDX

@Suite struct HeaderTests {
  /// Every captured datagram is decoded to what an independent decoder found, and encoded to its bytes again.
  @Test func capturedDatagramsAreReadAndWritten() throws {
    var count = 0
    func check(_ bytes: [UInt8], _ decoded: JSON) throws {
      var reader = Reader(bytes.span.bytes)
      let header = try UDXHeader(from: &reader)
      #expect(UInt64(header.flags.rawValue) == (try decoded.number("type")))
      #expect(UInt64(header.dataOffset) == (try decoded.number("dataOffset")))
      #expect(UInt64(header.streamID) == (try decoded.number("streamId")))
      #expect(UInt64(header.window) == (try decoded.number("rwnd")))
      #expect(UInt64(header.sequence) == (try decoded.number("seq")))
      #expect(UInt64(header.acknowledgement) == (try decoded.number("ack")))
      let payload = reader.rest()
      if let ranges = decoded["sacks"]?.array, header.dataOffset == 0 {
        let found = ranges.map { UDXRange(start: UInt32($0.array![0].unsigned!), end: UInt32($0.array![1].unsigned!)) }
        #expect(found.flatMap { $0.encoded() } == payload)
      }
      #expect(header.encoded() + payload == bytes)
      count += 1
    }
    let vectors = try Vectors.load("05-udx-packets")
    for scenario in try vectors.list("scenarios") {
      for datagram in try scenario.list("datagrams") {
        try check(datagram.datagram("bytes"), datagram.at("decoded"))
      }
    }
    for scenario in try vectors.at("handmade").list("scenarios") {
      for step in try scenario.list("steps") {
        for reply in try step.list("replies") { try check(reply.datagram("bytes"), reply.at("decoded")) }
        if let decoded = step["sendDecoded"], decoded["kind"]?.string == "udx" {
          try check(step.datagram("send"), decoded)
        }
      }
    }
    #expect(count > 80)
  }
}

extension JSON {
  /// The bytes of a datagram in hex; long runs are written as ` + 1132 x 61`.
  func datagram(_ key: String) throws -> [UInt8] {
    try text(key).split(separator: " + ").flatMap { part in
      let words = part.split(separator: " x ")
      guard let bytes = Hex.decode(String(words[words.count - 1])), let count = words.count == 1 ? 1 : Int(words[0])
      else { throw VectorError("no datagram: \(part)") }
      return (0..<count).flatMap { _ in bytes }
    }
  }
}
