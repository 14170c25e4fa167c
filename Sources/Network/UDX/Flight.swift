/// The packets on their way: which of them arrived, and which were lost (docs/reference/formats/udx.md §7).
struct Flight {
  /// What an acknowledgement said that was not known before.
  struct Delivery {
    var packetCount = 0
    var byteCount = 0
    /// The last sent of these packets.
    var newest: SentPacket?
    /// The time since that packet was sent, unless it was sent more than once.
    var roundTrip: UInt64?
  }

  private var packets = PacketRing()
  /// The oldest packet that was not acknowledged, and the number of the next one.
  private(set) var oldest: UInt32
  private(set) var next: UInt32
  /// Packets on their way, in the order in which they were last sent.
  private(set) var flying = PacketRing.List()
  /// Packets to be sent again, the oldest first.
  private(set) var lost = PacketRing.List()
  /// Packets that arrived after a gap.
  private(set) var deliveredCount = 0
  /// The position in the stream up to which the peer has everything.
  private(set) var acknowledgedPosition: UInt64 = 0

  private(set) var roundTrip = RoundTrip()
  /// Of all packets that arrived, the one that was sent last.
  private var newest: (order: UInt64, sentAt: UInt64, roundTrip: UInt64) = (0, 0, 0)
  private var highestDelivered: UInt32
  private var wasReordered = false
  /// How many quarters of a round trip a packet may be late, and when that was last raised.
  private var patienceCount: UInt64 = 1
  private var patienceRaisedAt: UInt64 = 0
  /// When a packet counts as lost that may only be late; nil when there is none.
  private(set) var lateDeadline: UInt64?
  private var order: UInt64 = 0

  init(firstSequence: UInt32) {
    oldest = firstSequence
    next = firstSequence
    highestDelivered = firstSequence
  }

  /// Packets that were not acknowledged with all before them.
  var count: Int { next.distance(after: oldest) }
  /// Packets that the peer does not have, as far as is known.
  var missingCount: Int { flying.count + lost.count }

  subscript(sequence: UInt32) -> SentPacket { packets[sequence] }

  // MARK: Sending

  /// Adds a packet that is sent now, and returns its number.
  mutating func add(position: UInt64, byteCount: Int, isEnd: Bool, at now: UInt64, rate: DeliveryRate.Mark) -> UInt32 {
    if count == packets.capacity { packets.grow(keeping: oldest, count: count) }
    let sequence = next
    next &+= 1
    order += 1
    packets[sequence] = SentPacket(
      position: position, byteCount: UInt16(byteCount), isEnd: isEnd, sendCount: 1, sentAt: now, order: order,
      rate: rate)
    packets.append(sequence, to: &flying)
    return sequence
  }

  /// Notes that a packet is sent again now.
  mutating func resend(_ sequence: UInt32, at now: UInt64, rate: DeliveryRate.Mark) {
    unlink(sequence)
    order += 1
    packets[sequence].state = .flying
    packets[sequence].sendCount = packets[sequence].sendCount == .max ? .max : packets[sequence].sendCount + 1
    packets[sequence].sentAt = now
    packets[sequence].order = order
    packets[sequence].rate = rate
    packets.append(sequence, to: &flying)
  }

  // MARK: Acknowledgements

  /// Takes the number that the peer expects next.
  mutating func acknowledge(before sequence: UInt32, _ delivery: inout Delivery, at now: UInt64) {
    guard sequence.distance(after: oldest) > 0, sequence.distance(after: next) <= 0 else { return }
    while oldest != sequence {
      let packet = packets[oldest]
      if packet.state == .delivered {
        deliveredCount -= 1
      } else {
        deliver(oldest, &delivery, at: now)
      }
      acknowledgedPosition = packet.position + UInt64(packet.byteCount)
      oldest &+= 1
    }
    // An idle stream keeps little.
    if oldest == next, packets.capacity > 1024 { packets = PacketRing() }
  }

  /// Takes a range of packets that arrived after a gap. Ignores one that cannot be.
  mutating func acknowledge(_ range: UDXRange, _ delivery: inout Delivery, at now: UInt64) {
    guard range.start.distance(after: oldest) > 0, range.end.distance(after: range.start) > 0,
      range.end.distance(after: next) <= 0
    else { return }
    var sequence = range.start
    while sequence != range.end {
      if packets[sequence].state != .delivered {
        deliver(sequence, &delivery, at: now)
        packets[sequence].state = .delivered
        deliveredCount += 1
      }
      sequence &+= 1
    }
  }

  private mutating func deliver(_ sequence: UInt32, _ delivery: inout Delivery, at now: UInt64) {
    let packet = packets[sequence]
    unlink(sequence)
    delivery.packetCount += 1
    delivery.byteCount += Int(packet.byteCount)
    let elapsed = now - min(now, packet.sentAt)
    if packet.order > delivery.newest?.order ?? 0 {
      delivery.newest = packet
      delivery.roundTrip = packet.sendCount == 1 ? elapsed : nil
    }
    if packet.sendCount > 1, elapsed < roundTrip.minimum {
      // An answer sooner than ever is one to an earlier sending: the packet was only late.
      wasReordered = true
      if now >= patienceRaisedAt + (roundTrip.milliseconds ?? 0) {
        patienceCount = min(patienceCount + 1, 16)
        patienceRaisedAt = now
      }
    } else if packet.order > newest.order {
      newest = (packet.order, packet.sentAt, elapsed)
    }
    if sequence.distance(after: highestDelivered) >= 0 {
      highestDelivered = sequence
    } else if packet.sendCount == 1 {
      wasReordered = true
    }
  }

  /// Takes a sample of the round trip.
  mutating func addRoundTrip(_ sample: UInt64, at now: UInt64) { roundTrip.add(sample, at: now) }

  // MARK: Losses

  /// Finds the packets that were sent so long before one that arrived that they must be lost.
  ///
  /// - Parameter isOpen: whether nothing was lost lately.
  /// - Returns: their number.
  mutating func findLosses(at now: UInt64, isOpen: Bool) -> Int {
    lateDeadline = nil
    guard flying.count > 0 else { return 0 }
    var patience: UInt64 = 0
    if wasReordered || (isOpen && deliveredCount < 3) {
      patience = min(patienceCount * roundTrip.minimum / 4, roundTrip.milliseconds ?? 0)
      // Packets that overtake each other on a fast network do so within less than the clock shows.
      if wasReordered { patience = max(patience, 1) }
    }
    let before = lost.count
    var sequence = flying.first
    for _ in 0..<flying.count {
      let packet = self[sequence]
      guard packet.order < newest.order else { break }
      let deadline = packet.sentAt + newest.roundTrip + patience
      if now >= deadline { lose(sequence) } else { lateDeadline = max(lateDeadline ?? 0, deadline) }
      sequence = packet.next
    }
    return lost.count - before
  }

  /// Takes every packet for lost that should have been answered, and the oldest in any case.
  ///
  /// - Returns: how often the oldest had no answer in time.
  mutating func timeOut(at now: UInt64) -> Int {
    lateDeadline = nil
    var sequence = flying.first
    for _ in 0..<flying.count {
      let packet = self[sequence]
      if packet.sentAt + (roundTrip.milliseconds ?? 0) <= now { lose(sequence) }
      sequence = packet.next
    }
    if packets[oldest].state == .flying { lose(oldest) }
    packets.remove(oldest, from: &lost)
    packets.prepend(oldest, to: &lost)
    packets[oldest].timeoutCount += 1
    return Int(packets[oldest].timeoutCount)
  }

  private mutating func lose(_ sequence: UInt32) {
    packets.remove(sequence, from: &flying)
    packets[sequence].state = .lost
    packets.append(sequence, to: &lost)
  }

  private mutating func unlink(_ sequence: UInt32) {
    if packets[sequence].state == .lost {
      packets.remove(sequence, from: &lost)
    } else {
      packets.remove(sequence, from: &flying)
    }
  }
}
