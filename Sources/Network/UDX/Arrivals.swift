/// Packets that arrived after a gap (docs/reference/formats/udx.md §4.2).
struct Arrivals {
  /// The number of the next packet that the stream needs.
  private(set) var expected: UInt32
  /// The packets after the gap, in ascending order; ranges do not touch.
  private(set) var ranges: [UDXRange] = []
  /// The bytes of these packets, each at its number modulo the length, which is a power of two.
  private var packets: [[UInt8]] = []
  /// The memory that they take, about.
  private(set) var byteCount = 0

  /// Packets further ahead are dropped.
  static let maximumDistance = 16_384
  /// The memory that a packet takes besides its bytes.
  static let packetOverhead = 64

  init(expected: UInt32) { self.expected = expected }

  /// Whether a packet after the expected one is here.
  func contains(_ sequence: UInt32) -> Bool {
    guard let last = ranges.last, sequence.distance(after: last.end) < 0 else { return false }
    let range = ranges[index(of: sequence)]
    return sequence.distance(after: range.start) >= 0
  }

  /// Expects the next packet.
  mutating func advance() { expected &+= 1 }

  /// Keeps a packet after the expected one that is not here yet.
  mutating func insert(_ sequence: UInt32, _ bytes: [UInt8]) {
    let distance = sequence.distance(after: expected)
    precondition((0...Self.maximumDistance).contains(distance), "a packet is kept within the window")
    if distance >= packets.count { grow(to: distance + 1) }
    packets[Int(sequence) & (packets.count - 1)] = bytes
    byteCount += bytes.count + Self.packetOverhead

    // Most packets follow the last one.
    let index = ranges.last.map { sequence.distance(after: $0.end) >= 0 } ?? true ? ranges.count : index(of: sequence)
    let followsRange = index > 0 && ranges[index - 1].end == sequence
    let precedesRange = index < ranges.count && ranges[index].start == sequence &+ 1
    switch (followsRange, precedesRange) {
    case (true, true):
      ranges[index - 1].end = ranges[index].end
      ranges.remove(at: index)
    case (true, false): ranges[index - 1].end = sequence &+ 1
    case (false, true): ranges[index].start = sequence
    case (false, false): ranges.insert(UDXRange(start: sequence, end: sequence &+ 1), at: index)
    }
  }

  /// Removes and returns the expected packet, and expects the next one; nil when it is not here.
  mutating func next() -> [UInt8]? {
    guard let first = ranges.first, first.start == expected else { return nil }
    let index = Int(expected) & (packets.count - 1)
    let bytes = packets[index]
    packets[index] = []
    byteCount -= bytes.count + Self.packetOverhead
    expected &+= 1
    if first.end == expected { ranges.removeFirst() } else { ranges[0].start = expected }
    if ranges.isEmpty, packets.count > 1024 { packets = [] }
    return bytes
  }

  /// The first range that ends after a packet.
  private func index(of sequence: UInt32) -> Int {
    var (low, high) = (0, ranges.count)
    while low < high {
      let middle = (low + high) / 2
      if sequence.distance(after: ranges[middle].end) < 0 { high = middle } else { low = middle + 1 }
    }
    return low
  }

  private mutating func grow(to count: Int) {
    var capacity = max(64, packets.count)
    while capacity < count { capacity *= 2 }
    var grown = [[UInt8]](repeating: [], count: capacity)
    for range in ranges {
      var sequence = range.start
      while sequence != range.end {
        grown[Int(sequence) & (capacity - 1)] = packets[Int(sequence) & (packets.count - 1)]
        sequence &+= 1
      }
    }
    packets = grown
  }
}
