/// A packet that was sent and that the peer has not acknowledged with all before it.
struct SentPacket {
  enum State: UInt8 { case flying, lost, delivered }

  /// The position in the stream of the first of its bytes.
  var position: UInt64 = 0
  var byteCount: UInt16 = 0
  var isEnd = false
  var state = State.flying
  /// How often the packet was sent; stops at 255.
  var sendCount: UInt8 = 0
  /// How often its timeout has passed.
  var timeoutCount: UInt8 = 0
  /// Its neighbours in the list of its state.
  var previous: UInt32 = 0
  var next: UInt32 = 0
  /// When it was last sent, and the number of that sending among all.
  var sentAt: UInt64 = 0
  var order: UInt64 = 0
  /// What ``DeliveryRate`` knew when the packet was last sent.
  var rate = DeliveryRate.Mark()
}

/// The packets of a flight, each at its number modulo the capacity, and lists of them.
struct PacketRing {
  /// Numbers of packets that are linked through ``SentPacket/previous`` and ``SentPacket/next``.
  struct List {
    var first: UInt32 = 0
    var last: UInt32 = 0
    var count = 0
  }

  /// A power of two in length.
  private var storage = [SentPacket](repeating: SentPacket(), count: 16)

  var capacity: Int { storage.count }

  subscript(sequence: UInt32) -> SentPacket {
    get { storage[Int(sequence) & (storage.count - 1)] }
    _modify { yield &storage[Int(sequence) & (storage.count - 1)] }
  }

  mutating func append(_ sequence: UInt32, to list: inout List) {
    if list.count == 0 {
      list.first = sequence
    } else {
      self[list.last].next = sequence
      self[sequence].previous = list.last
    }
    list.last = sequence
    list.count += 1
  }

  mutating func prepend(_ sequence: UInt32, to list: inout List) {
    guard list.count > 0 else { return append(sequence, to: &list) }
    self[list.first].previous = sequence
    self[sequence].next = list.first
    list.first = sequence
    list.count += 1
  }

  mutating func remove(_ sequence: UInt32, from list: inout List) {
    let (previous, next) = (self[sequence].previous, self[sequence].next)
    if sequence == list.first { list.first = next } else { self[previous].next = next }
    if sequence == list.last { list.last = previous } else { self[next].previous = previous }
    list.count -= 1
  }

  /// Doubles the capacity for the packets of `sequences`.
  mutating func grow(keeping first: UInt32, count: Int) {
    var grown = [SentPacket](repeating: SentPacket(), count: 2 * storage.count)
    for distance in 0..<count {
      let sequence = first &+ UInt32(distance)
      grown[Int(sequence) & (grown.count - 1)] = self[sequence]
    }
    storage = grown
  }
}
