package import ByteCoding
package import NodeCore

/// A moment from which an age counts. No single wrong clock makes that age too high (docs/internals/adr/0044).
package struct RetentionMoment: Equatable {
  /// The node's accumulated uptime at this moment, in milliseconds.
  private let running: UInt64
  private var time: UInt64
  private(set) var isAgreed = false

  package init(running: UInt64, time: UInt64) { (self.running, self.time) = (running, time) }

  /// Replaces the local timestamp with one derived from the members' clocks. Call it as soon as they agree.
  package mutating func agree(_ clocks: MemberClocks, running now: UInt64) {
    guard !isAgreed, let end = clocks.agreed.map({ max($0.upperBound, clocks.own) }) else { return }
    (time, isAgreed) = (end - min(end, now - min(now, running)), true)
  }

  /// The uptime since this moment, or the elapsed time that the members' clocks agree on, if that is more.
  package func age(_ clocks: MemberClocks, running now: UInt64) -> UInt64 {
    let end = isAgreed ? clocks.agreed?.lowerBound ?? 0 : 0
    return max(now - min(now, running), end - min(end, time))
  }
}

extension RetentionMoment: CompactCodable {
  package func encode(into writer: inout Writer) {
    for number in [running, time] { writer.uint(number) }
    writer.bool(isAgreed)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (running, time, isAgreed) = try (reader.uint(), reader.uint(), reader.bool())
  }
}
