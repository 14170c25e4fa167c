/// How many requests may leave, so that a search does not flood the line: 80 in 750 ms, and 160 in four times that. An
/// answer makes room for another request.
struct SendWindow: Sendable {
  private var counts = InlineArray<4, Int>(repeating: 0)
  private var slot: UInt64 = 0

  static let slotMilliseconds: UInt64 = 750
  static let slotLimit = 80
  static let limit = 160

  /// When there is room again if no answer comes before.
  var nextSlot: UInt64 { (slot + 1) * Self.slotMilliseconds }

  private var current: Int { Int(slot & 3) }

  var isFull: Bool {
    counts[current] >= Self.slotLimit || counts[0] + counts[1] + counts[2] + counts[3] >= Self.limit
  }

  mutating func advance(to now: UInt64) {
    let next = now / Self.slotMilliseconds
    guard next > slot else { return }
    for passed in 0..<min(next - slot, 4) { counts[Int((next - passed) & 3)] = 0 }
    slot = next
  }

  mutating func sent() { counts[current] += 1 }
  mutating func answered() { if counts[current] > 0 { counts[current] -= 1 } }
}
