import Hyperbee
import Hypercore
import TestSupport
import Testing

/// Which nodes a bee keeps when its tree is larger than its memory, seen by the blocks that it reads.
@Suite struct LiveTreeTests {
  private static let count = 5_000

  private func key(_ number: Int) -> [UInt8] { [UInt8(number >> 8), UInt8(number & 255)] }

  /// A bee with the even numbers, and memory for its inner nodes and some of its leaves.
  private func bee(in log: CountingLog) throws -> Hyperbee {
    let batch = try Hyperbee(log).batch()
    for number in 0..<Self.count { try batch.put(key(2 * number), key(number)) }
    try batch.flush()
    return Hyperbee(log, options: Hyperbee.Options(cachedNodes: 120))
  }

  private func getAtRandom(_ count: Int, from bee: Hyperbee, _ random: inout SeededGenerator) throws {
    for _ in 0..<count {
      let number = Int(random.next() % UInt64(2 * Self.count))
      #expect(try bee.get(key(number))?.value == (number % 2 == 0 ? key(number / 2) : nil))
    }
  }

  /// A leaf and the keys that a search compares in it are about three blocks, and some leaves are in memory.
  @Test func leavesDoNotPushOutInnerNodes() throws {
    let log = CountingLog()
    let bee = try bee(in: log)
    var random = SeededGenerator(seed: 1)
    try getAtRandom(4_000, from: bee, &random)
    let reads = try log.reads { try getAtRandom(4_000, from: bee, &random) }
    #expect(reads < 3 * 4_000)
  }

  @Test func keysInDemandNeedOneBlockEach() throws {
    let log = CountingLog()
    let bee = try bee(in: log)
    var random = SeededGenerator(seed: 2)
    try getAtRandom(4_000, from: bee, &random)
    let wanted = (0..<16).map { key(600 * $0) }
    for _ in 0..<200 { for key in wanted { _ = try bee.get(key) } }
    let reads = try log.reads { for key in wanted { _ = try bee.get(key) } }
    #expect(reads == wanted.count)
  }

  /// The nodes of the last puts stay however long the bee has been in use, also if nothing ever looks a key up.
  @Test func ascendingPutsReadNothing() throws {
    let log = CountingLog()
    let bee = Hyperbee(log, options: Hyperbee.Options(cachedNodes: 8))
    try bee.put(key(0), nil)
    let reads = try log.reads {
      for first in stride(from: 1, to: 40_000, by: 10) {
        let batch = try bee.batch()
        for number in first..<first + 10 { try batch.put(key(number), nil) }
        try batch.flush()
      }
    }
    #expect(reads <= 1)
  }

  @Test func truncationCostsOnlyThePathsThatItUndoes() throws {
    let log = CountingLog()
    let bee = Hyperbee(log)
    for number in 0..<1_000 { try bee.put(key(2 * number), nil) }
    try bee.put(key(777), nil)
    try log.truncate(to: log.length - 1)
    let reads = try log.reads { for number in 0..<1_000 { _ = try bee.get(key(2 * number + 1)) } }
    #expect(try reads <= 5 && bee.get(key(777)) == nil)
  }

  /// The other bee is new for each batch, and so has nothing in memory.
  @Test(arguments: 0..<6) func nodesThatOutlastTruncationsChangeNoByte(seed: Int) throws {
    let (log, plain) = (CountingLog(), MemoryLog())
    let bee = Hyperbee(log, options: Hyperbee.Options(cachedNodes: seed % 2 == 0 ? 4_096 : 12))
    var (random, ends) = (SeededGenerator(seed: UInt64(seed)), [UInt64]())
    for round in 0..<500 {
      while ends.count > 4, random.next() % 4 == 0 {
        ends.removeLast(1 + Int(random.next() % 3))
        try log.truncate(to: ends[ends.count - 1])
        try plain.truncate(to: ends[ends.count - 1])
      }
      let asked = key(Int(random.next() % 600))
      if round % 3 == 0 { try #require(try bee.get(asked) == Hyperbee(plain).get(asked)) }
      let (start, batches) = (log.length, [try bee.batch(), try Hyperbee(plain).batch()])
      for _ in 0...random.next() % 12 {
        let (key, isPut) = (key(Int(random.next() % 600)), random.next() % 8 < (round < 300 ? 7 : 1))
        for batch in batches { if isPut { try batch.put(key, self.key(round)) } else { try batch.delete(key) } }
      }
      for batch in batches { if round % 50 == 49 { batch.close() } else { try batch.flush() } }
      try #require(try (start..<log.length).map(log.block) == (start..<plain.length).map(plain.block))
      ends.append(log.length)
    }
  }
}
