package import ByteCoding

/// What the clocks of a node and of the connected members show at one moment, in milliseconds since 1970.
package struct MemberClocks {
  package let own: UInt64
  var others: [Fixed32: UInt64] = [:]
  var indexerCount = 1

  /// The largest skew that is not reported, in milliseconds. It exceeds any delay of a message.
  private static let tolerance: UInt64 = 300_000

  /// The range in which the true time lies. A majority of the clocks, and at least two, have passed its start, and as
  /// many have not passed its end. Nil if there are too few clocks.
  package var agreed: ClosedRange<UInt64>? {
    let times = ([own] + others.values).sorted()
    let needed = max(2, max(times.count, indexerCount) / 2 + 1)
    return times.count < needed ? nil : times[times.count - needed]...times[needed - 1]
  }

  /// The clocks that are far from the median, in milliseconds ahead of it. With only two clocks, each node reports the
  /// other's.
  package func skews(ownKey: Fixed32) -> [Fixed32: Int64] {
    let all = others.merging([ownKey: own]) { $1 }
    let middle = all.count < 3 ? own : all.values.sorted()[all.count / 2]
    return all.mapValues { Int64(clamping: $0) - Int64(clamping: middle) }.filter {
      $0.value.magnitude > Self.tolerance
    }
  }
}
