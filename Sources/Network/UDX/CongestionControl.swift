/// Decides how many packets of a stream may be on their way, and how fast they leave (docs/reference/formats/udx.md §7.4).
protocol CongestionControl: AnyObject {
  /// Packets arrived.
  func delivered(_ report: DeliveryReport)
  /// Packets were lost.
  func lost(packetCount: Int)
  /// Nothing was answered in time.
  func timedOut()

  /// Most packets on their way.
  var packetCount: Int { get }
  /// How many bytes may leave in a millisecond; nil when that does not matter.
  var bytesPerMillisecond: Int? { get }
}

/// What an acknowledgement means to the control of a stream.
struct DeliveryReport {
  var now: UInt64
  /// Packets that arrived.
  var packetCount: Int
  /// Packets still on their way.
  var flyingCount: Int
  /// How many packets had arrived in all when the newest of these left, and now.
  var deliveredBefore: UInt64
  var deliveredCount: UInt64
  var rate: DeliveryRate.Sample
  /// The time of this answer in milliseconds, if known.
  var roundTrip: UInt64?
}

/// Spreads packets over the time, so that they do not overflow the queues of the network.
struct Pacer {
  private var credit = 0
  private var filledAt: UInt64 = 0

  /// The largest burst when the program's clock was late, and after a pause: milliseconds and packets.
  private static let burstMilliseconds = 5
  private static let burstPacketCount = 10

  var isOpen: Bool { credit > 0 }

  /// When the credit will allow the next packet.
  func openTime(bytesPerMillisecond rate: Int?) -> UInt64 { filledAt + 1 + UInt64(max(0, -credit) / (rate ?? .max)) }

  /// Adds what may leave since the last call.
  mutating func fill(at now: UInt64, bytesPerMillisecond rate: Int?, packetByteCount: Int) {
    guard let rate else {
      credit = .max / 2
      filledAt = now
      return
    }
    let most = max(Self.burstMilliseconds * rate, Self.burstPacketCount * packetByteCount)
    credit = min(credit, most)
    guard now > filledAt else { return }
    credit = min(credit + rate * Int(min(now - filledAt, 1000)), most)
    filledAt = now
  }

  mutating func spend(_ byteCount: Int) { credit -= byteCount }
}
