package import ByteCoding

/// A deletion with what its node had seen. A node that is cut off can put it into the order long after others have published
/// more, and that must stay (docs/reference/formats/models.md §3).
package struct AsSeen: Sendable, Hashable {
  /// The versions, branches and tags of one model.
  package struct Sight: Sendable, Hashable {
    package let name: String
    package var finished: [VersionID] = []
    package var unfinished: [VersionID] = []
    package var refs: [Ref] = []

    package init(_ name: String) { self.name = name }
  }

  package struct Ref: Sendable, Hashable {
    let name: ExactText
    let id: VersionID

    package init(_ name: String, _ id: VersionID) { (self.name, self.id) = (ExactText(name), id) }
  }

  /// When it was asked for, in milliseconds since 1970.
  package let time: UInt64
  /// Until when the trash keeps what it takes; 0 for not at all.
  package let expiry: UInt64
  package let sights: [Sight]
  /// The operation that deletes or renames.
  package let message: [UInt8]

  package init(_ message: [UInt8], _ sights: [Sight], time: UInt64 = 0, expiry: UInt64 = 0) {
    (self.message, self.sights, self.time, self.expiry) = (message, sights, time, expiry)
  }

  package func sight(of name: String) -> Sight { sights.first { $0.name.isExactly(name) } ?? Sight(name) }
}

extension AsSeen: CompactCodable {
  package func encode(into writer: inout Writer) {
    for number in [time, expiry, UInt64(sights.count)] { writer.uint(number) }
    for sight in sights {
      writer.string(sight.name)
      for ids in [sight.finished, sight.unfinished] { writer.array(ids) }
      writer.uint(UInt64(sight.refs.count))
      for ref in sight.refs {
        writer.string(ref.name.text)
        ref.id.encode(into: &writer)
      }
    }
    writer.buffer(message)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (time, expiry) = (try reader.uint(), try reader.uint())
    var sights: [Sight] = []
    for _ in 0..<(try reader.count(minimumSize: 4)) {
      var sight = Sight(try reader.string())
      sight.finished = try reader.array(minimumSize: VersionID.byteCount)
      sight.unfinished = try reader.array(minimumSize: VersionID.byteCount)
      for _ in 0..<(try reader.count(minimumSize: VersionID.byteCount)) {
        sight.refs.append(Ref(try reader.string(), try reader.value()))
      }
      sights.append(sight)
    }
    (self.sights, message) = (sights, try reader.buffer())
  }
}
