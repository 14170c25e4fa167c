/// Measures how fast packets arrive (docs/reference/formats/udx.md §7.4).
struct DeliveryRate {
  /// What was known when a packet left.
  struct Mark {
    var deliveredCount: UInt64 = 0
    var deliveredAt: UInt64 = 0
    var firstSentAt: UInt64 = 0
    /// Whether there was too little to send to fill the path.
    var isLimited = false
  }

  /// Packets that arrived during some time.
  struct Sample {
    var packetCount: UInt64
    var milliseconds: UInt64
    var isLimited: Bool
  }

  /// The number of packets that have arrived.
  private(set) var deliveredCount: UInt64 = 0
  private var deliveredAt: UInt64 = 0
  private var firstSentAt: UInt64 = 0
  /// While fewer packets than that have arrived, there was too little to send.
  private var limitedBefore: UInt64 = 0

  /// The mark for a packet that leaves now.
  ///
  /// - Parameter isFirst: whether no other is on its way.
  mutating func mark(at now: UInt64, isFirst: Bool) -> Mark {
    if isFirst {
      deliveredAt = now
      firstSentAt = now
    }
    return Mark(
      deliveredCount: deliveredCount, deliveredAt: deliveredAt, firstSentAt: firstSentAt,
      isLimited: deliveredCount < limitedBefore)
  }

  /// Notes that there is less to send than could leave.
  mutating func limit(flyingCount: Int) { limitedBefore = deliveredCount + UInt64(flyingCount) + 1 }

  /// Counts packets that arrived, the last sent of which is `newest`.
  mutating func add(packetCount: Int, newest: SentPacket, at now: UInt64) -> Sample {
    deliveredCount += UInt64(packetCount)
    deliveredAt = now
    firstSentAt = newest.sentAt
    let mark = newest.rate
    return Sample(
      packetCount: deliveredCount - mark.deliveredCount,
      milliseconds: max(newest.sentAt - min(newest.sentAt, mark.firstSentAt), now - min(now, mark.deliveredAt)),
      isLimited: mark.isLimited)
  }
}
