import Hyperbee
import Hypercore
import IndexEncoder
import TestSupport
import Testing

/// What a bee tells about its own last blocks without reading them.
@Suite struct JournalTests {
  /// A bee whose log is also truncated, and written by another bee.
  private struct World {
    let log = CountingLog()
    let bee: Hyperbee
    /// The lengths at which a batch has ended.
    private(set) var ends: [UInt64] = [1]
    private var random: SeededGenerator

    init(seed: UInt64) {
      bee = Hyperbee(log)
      random = SeededGenerator(seed: seed)
    }

    mutating func number(_ end: Int) -> Int { Int.random(in: 0..<end, using: &random) }
    mutating func recentEnd() -> UInt64 { ends[ends.count - 1 - number(min(ends.count, 6))] }

    mutating func change() throws {
      if ends.count > 1, number(6) == 0 {
        let end = recentEnd()
        ends.removeAll { $0 > end }
        return try log.truncate(to: end)
      }
      let writer = number(12) == 0 ? Hyperbee(log) : bee
      let batch = try writer.batch()
      for _ in 0...number(4) {
        let key = [UInt8(number(4)), UInt8(number(30))]
        switch number(5) {
        case 0: try batch.delete(key)
        case 1: try batch.put(key, [1]) { _, _ in false }
        default: try batch.put(key, [UInt8](repeating: UInt8(number(256)), count: number(4)))
        }
      }
      ends.append(try batch.flush())
    }
  }

  private let range = KeyRange(gte: [1], lt: [2])

  @Test func ownBlocksAreCountedWithoutReading() throws {
    let log = CountingLog()
    let bee = Hyperbee(log)
    for number in 0..<100 as Range<UInt8> { try bee.put([number % 2, number], []) }
    try bee.put([1, 1], [7])
    try bee.delete([1, 3])
    try bee.put([1, 200], [])
    try log.truncate(to: log.length - 1)
    var count = 0
    let reads = try log.reads { count = try bee.count(range, since: (version: 11, count: 5)) }
    #expect(count == 49)
    #expect(reads == 0)
  }

  @Test(arguments: 0..<4 as Range<UInt64>) func countsSurviveTruncationsAndOtherWriters(seed: UInt64) throws {
    var world = World(seed: seed)
    for round in 0..<600 {
      try world.change()
      let earlier = world.recentEnd()
      let later = world.bee.at(world.recentEnd())
      for range in [range, KeyRange(gte: [1], lt: [3]), KeyRange(gte: [1, 9], lt: [2])] {
        let known = (version: earlier, count: try world.bee.at(earlier).count(range))
        #expect(try later.count(range, since: known) == later.count(range), "round \(round)")
      }
    }
  }

  @Test(arguments: 0..<4 as Range<UInt64>) func noChangeIsPassedOver(seed: UInt64) throws {
    var world = World(seed: seed)
    var passedCount = 0
    for round in 0..<600 {
      try world.change()
      let earlier = world.recentEnd()
      guard earlier < world.bee.version, !world.bee.mayHaveChanged(keysStartingWith: 1, since: earlier) else {
        continue
      }
      passedCount += 1
      #expect(try world.bee.diff(earlier, range: range).collect().isEmpty, "round \(round)")
    }
    #expect(passedCount > 0)
  }

  @Test(arguments: 0..<4 as Range<UInt64>) func takenChangesAreThoseOfTheLog(seed: UInt64) throws {
    var world = World(seed: seed)
    var takenCount = 0
    for round in 0..<600 {
      try world.change()
      let length = world.recentEnd()
      guard let list = world.bee.takeChanges(before: length, minimumCount: 3) else { continue }
      let bounds = Bounds(gte: Int64(list.blocks.lowerBound), lt: Int64(list.blocks.upperBound))
      #expect(try list.blocks.map { list[$0] } == world.bee.history(bounds).collect(), "round \(round)")
      #expect(list.blocks.upperBound <= length)
      takenCount += 1
    }
    #expect(takenCount > 0)
  }

  @Test func changesThatNobodyTakesAreDropped() throws {
    let bee = Hyperbee(MemoryLog())
    #expect(bee.takeChanges(before: .max, minimumCount: 1) == nil)
    for number in 0..<10 as Range<UInt8> { try bee.put([number], [UInt8](repeating: number, count: 1 << 20)) }
    #expect(bee.takeChanges(before: .max, minimumCount: 1)?.blocks == 9..<11)
  }

  @Test func snapshotIsNotCountedByLaterBlocks() throws {
    let log = CountingLog()
    let bee = Hyperbee(log)
    try bee.put([0], [])
    try bee.put([1], [])
    let snapshot = try bee.snapshot()
    try log.truncate(to: 2)
    try bee.put([2], [])
    #expect(try snapshot.count(range, since: (version: 2, count: 0)) == 1)
    #expect(try bee.count(range, since: (version: 2, count: 0)) == 0)
  }

  @Test func blocksThatTheJournalHasDroppedAreRead() throws {
    let bee = Hyperbee(MemoryLog())
    var ends: [UInt64] = []
    for high in 0..<140 as Range<UInt8> {
      let batch = try bee.batch()
      for low in 0..<1_000 { try batch.put([1, high, UInt8(low >> 8), UInt8(low & 255)], nil) }
      ends.append(try batch.flush())
    }
    for batch in [0, 100] {
      #expect(try bee.count(range, since: (version: ends[batch], count: 1_000 * (batch + 1))) == 140_000)
    }
  }
}
