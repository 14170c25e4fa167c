package import ByteCoding
package import Definitions

/// When a client last asked any node for each mirrored commit, in milliseconds since 1970. Nodes exchange these times
/// outside the logs.
package struct LastUses: Sendable {
  package private(set) var times: [VersionID: UInt64]

  private static let maximumCount = 20_000

  package init(_ times: [VersionID: UInt64] = [:]) { self.times = times }

  /// Keeps the later time for each commit.
  ///
  /// - Parameter time: the current time, which caps the merged ones: a fast clock must not keep a commit for ever.
  /// - Returns: the entries that changed.
  package mutating func merge(_ other: LastUses, at time: UInt64) -> LastUses {
    let news = other.times.mapValues { min($0, time) }.filter { $0.value > times[$0.key] ?? 0 }
    times.merge(news) { $1 }
    if times.count > Self.maximumCount {
      let newest = times.sorted { ($0.value, $0.key) > ($1.value, $1.key) }.prefix(Self.maximumCount * 9 / 10)
      times = Dictionary(uniqueKeysWithValues: newest.map { ($0.key, $0.value) })
    }
    return LastUses(news.filter { times[$0.key] != nil })
  }
}

extension LastUses: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(UInt64(times.count))
    for (commit, time) in times {
      writer.value(commit)
      writer.uint(time)
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    self.init()
    for _ in 0..<min(try reader.count(), Self.maximumCount) {
      let commit: VersionID = try reader.value()
      times[commit] = try reader.uint()
    }
  }
}
