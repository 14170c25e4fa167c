package import ByteCoding
import HypercoreCrypto

/// Names a write that must count once, however often and wherever it is sent (docs/reference/formats/databases.md §10.8).
package struct WriteID: Sendable, Hashable {
  package static let seriesSize = 16
  /// JavaScript members would round a larger number.
  package static let numberLimit: UInt64 = 1 << 53

  /// All writes of a batch have the same, unless they have a ``WriteKey``.
  package let series: [UInt8]
  /// The position in the batch, from 0.
  package var number: UInt64

  package init(series: [UInt8], number: UInt64) { (self.series, self.number) = (series, number) }

  /// The id of the first write under a key, by the bytes of its request. Stores from before 0.3.0 have only this id.
  package init(key: [UInt8], method: String, request: [UInt8]) {
    self.init(series: Self.hash(key, Array(method.utf8), request), number: 0)
  }

  fileprivate static func hash(_ parts: [UInt8]...) -> [UInt8] {
    Array(Blake2b.hash(Writer.bytes { for part in parts { $0.buffer(part) } }).bytes.prefix(seriesSize))
  }
}

/// An idempotency key that a caller has chosen. Under it, each distinct request counts once.
package struct WriteKey: Sendable, Hashable {
  package let hash: [UInt8]
  /// How many equal requests stand before this one in its batch.
  package var number: UInt64
  /// Whether the hash is the series of the id already.
  package var isResolved = false

  package init(hash: [UInt8], number: UInt64) { (self.hash, self.number) = (hash, number) }

  /// For a caller that adds stored values to its request, so that a repeat is not the same request.
  package init(resolved id: WriteID) { (hash, number, isResolved) = (id.series, id.number, true) }

  package init(_ text: String) { self.init(hash: WriteID.hash(Array(text.utf8)), number: 0) }

  /// The request is a part of it, so that a key that is used again by mistake swallows no other write.
  package func id(of request: WriteRequest) throws -> WriteID {
    guard !isResolved else { return WriteID(series: hash, number: number) }
    return WriteID(series: WriteID.hash(hash, prefixed(number, []), try request.meaning()), number: 0)
  }
}

/// The operation `once`: writes of one series.
package struct OnceOperation: Sendable {
  package struct Write: Sendable {
    package let number: UInt64
    /// Its operations. One that has changed nothing has none, and still stops its repeats.
    package let messages: [[UInt8]]
  }

  package let series: [UInt8]
  package var writes: [Write]

  package init(_ id: WriteID, messages: [[UInt8]]) {
    (series, writes) = (id.series, [Write(number: id.number, messages: messages)])
  }
}

extension OnceOperation: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.raw(series)
    writer.uint(UInt64(writes.count))
    for write in writes {
      writer.uint(write.number)
      writer.uint(UInt64(write.messages.count))
      for message in write.messages { writer.buffer(message) }
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (series, writes) = (try reader.raw(count: WriteID.seriesSize), [])
    for _ in 0..<(try reader.count(minimumSize: 2)) {
      let number = try reader.uint()
      guard number < WriteID.numberLimit else { throw .invalid("The number of a write is too large") }
      var messages: [[UInt8]] = []
      for _ in 0..<(try reader.count()) { messages.append(try reader.buffer()) }
      writes.append(Write(number: number, messages: messages))
    }
  }
}
