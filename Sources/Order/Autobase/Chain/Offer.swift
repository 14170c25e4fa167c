package import ByteCoding
package import Hypercore

/// Where a node is, with the proof of it (docs/reference/formats/chain.md).
package struct Offer: Hashable, Sendable {
  /// The most bytes that the links of one offer may have, which is about 3,000 changes of the indexers.
  package static let maximumByteCount = 4 << 20

  /// Its chain, each ``Link`` as bytes.
  package var links: [[UInt8]] = []
  /// An ``Excerpt`` of its system core, with the last block; empty while nothing is signed.
  package var state: [UInt8] = []
  /// Whether it has all blocks of that state.
  package var isWhole = false
  /// For a node that has all blocks but those that it has given up: the cuts of its views, the system view last.
  package var cuts: [Cut] = []

  package init() {}

  /// The links that prove what they say, in a base that is not encrypted.
  package var checkedLinks: [Link] {
    links.compactMap { Link($0, BlockKeys(baseKey: Fixed32(), encryptionKey: nil)) }
  }
}

extension Offer: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(UInt64(links.count))
    for link in links { writer.buffer(link) }
    writer.buffer(state)
    writer.bool(isWhole)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    for _ in 0..<(try reader.count()) { links.append(try reader.buffer()) }
    guard links.reduce(0, { $0 + $1.count }) <= Self.maximumByteCount else {
      throw .invalid("A chain of proofs exceeds the size limit")
    }
    (state, isWhole) = (try reader.buffer(), try reader.bool())
  }

  /// The offer as nodes send it to each other. Only there can more follow: replies and proofs go on with other fields.
  package var message: [UInt8] { encoded() + (cuts.isEmpty ? [] : Writer.bytes { $0.array(cuts) }) }

  package init(message: [UInt8]) throws(DecodingError) {
    var reader = Reader(message.span.bytes)
    try self.init(from: &reader)
    if reader.remaining > 0 { cuts = try reader.array(minimumSize: 2) }
  }
}

/// What a node knows of the others at the moment.
package struct Company: Hashable, Sendable {
  package var offers: [Offer] = []
  /// Whether a connected node makes no offers. JavaScript nodes make none.
  package var hasPlainPeer = true
  /// The logs of the nodes that are known, and not up.
  package var absent: [Fixed32] = []

  package init() {}
}

extension Company: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(UInt64(offers.count))
    for offer in offers { writer.buffer(offer.message) }
    writer.bool(hasPlainPeer)
    writer.array(absent)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    for _ in 0..<(try reader.count()) { offers.append(try Offer(message: reader.buffer())) }
    (hasPlainPeer, absent) = (try reader.bool(), try reader.array(minimumSize: 32))
  }
}
