internal import ByteCoding

/// The peers that announced each topic, in two generations as in an ``AgingTable``.
struct TopicTable: Sendable {
  /// The most records in a generation.
  let capacity: Int
  private var young = Generation()
  private var old = Generation()
  private var clock: GenerationClock

  init(capacity: Int, period: UInt64) {
    self.capacity = capacity
    clock = GenerationClock(period: period)
  }

  mutating func insert(_ record: PeerRecord, topic: Fixed32, now: UInt64) {
    advance(to: now)
    if young.count >= capacity { turn(at: now) }
    old.remove(record.publicKey, topic: topic)
    young.insert(record, topic: topic)
  }

  mutating func remove(_ publicKey: Fixed32, topic: Fixed32) {
    young.remove(publicKey, topic: topic)
    old.remove(publicKey, topic: topic)
  }

  mutating func advance(to now: UInt64) {
    for _ in 0..<clock.turns(at: now) { turn(at: now) }
  }

  private mutating func turn(at now: UInt64) {
    old = young
    young = Generation()
    clock.start = now
  }

  /// Peers that announced a topic, chosen at random when there are more than `limit`.
  func records(topic: Fixed32, limit: Int, using generator: inout some RandomNumberGenerator) -> [PeerRecord] {
    let (new, older) = (young.topics[topic] ?? [], old.topics[topic] ?? [])
    let count = new.count + older.count
    func record(_ index: Int) -> PeerRecord { index < new.count ? new[index] : older[index - new.count] }
    guard count > limit else { return (0..<count).map(record) }
    // Floyd's way to choose some of many: the work does not grow with their number.
    var chosen: Set<Int> = []
    var result: [PeerRecord] = []
    for last in count - limit..<count {
      let index = Int.random(in: 0...last, using: &generator)
      let next = chosen.contains(index) ? last : index
      chosen.insert(next)
      result.append(record(next))
    }
    return result
  }

  /// The records of each topic, sorted by their keys.
  private struct Generation: Sendable {
    var topics: [Fixed32: [PeerRecord]] = [:]
    var count = 0

    mutating func insert(_ record: PeerRecord, topic: Fixed32) {
      let (index, isThere) = place(of: record.publicKey, topic: topic)
      if isThere {
        topics[topic]?[index] = record
      } else {
        topics[topic, default: []].insert(record, at: index)
        count += 1
      }
    }

    mutating func remove(_ publicKey: Fixed32, topic: Fixed32) {
      let (index, isThere) = place(of: publicKey, topic: topic)
      guard isThere else { return }
      topics[topic]?.remove(at: index)
      count -= 1
      if topics[topic]?.isEmpty == true { topics[topic] = nil }
    }

    private func place(of publicKey: Fixed32, topic: Fixed32) -> (index: Int, isThere: Bool) {
      guard let records = topics[topic] else { return (0, false) }
      var (low, high) = (0, records.count)
      while low < high {
        let middle = (low + high) / 2
        if records[middle].publicKey < publicKey { low = middle + 1 } else { high = middle }
      }
      return (low, low < records.count && records[low].publicKey == publicKey)
    }
  }
}
