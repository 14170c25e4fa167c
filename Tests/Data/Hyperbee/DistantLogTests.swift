import ByteCoding
import Hyperbee
import Hypercore
import IndexEncoder
import TestSupport
import Testing

/// Reads of a log whose blocks are elsewhere, seen by their round trips.
@Suite struct DistantLogTests {
  private final class Copy: ReadableLog {
    let length: UInt64
    let fork: UInt64 = 0
    var blocks: [UInt64: [UInt8]] = [:]

    init(length: UInt64) { self.length = length }

    func block(at index: UInt64) throws -> [UInt8] {
      guard let block = blocks[index] else { throw LogError.blockNotAvailable(index: index, length: length) }
      return block
    }
    func snapshot() -> any ReadableLog { self }
  }

  private final class Far: DistantLog {
    let copy: Copy
    var blockByteCount = 100
    let fork: UInt64 = 0
    private(set) var (tripCount, unpreparedCount) = (0, 0)
    private let origin: MemoryLog
    private let runsReads: Bool

    /// - Parameter runsReads: false for a peer that only gives the blocks which it is asked for.
    init(_ origin: MemoryLog, runsReads: Bool) {
      (self.origin, self.runsReads, copy) = (origin, runsReads, Copy(length: origin.length))
    }

    var length: UInt64 { origin.length }
    func snapshot() -> any ReadableLog { self }

    func block(at index: UInt64) throws -> [UInt8] {
      if copy.blocks[index] == nil { unpreparedCount += 1 }
      return try origin.block(at: index)
    }

    func prepare(_ reads: [TreeRead], version: UInt64) throws {
      for read in reads {
        while (try? read.run(in: Hyperbee(copy).at(version))) == nil {
          let noted = NotedLog(origin, length: length)
          if runsReads { try TreeRead(decoding: read.encoded()).run(in: Hyperbee(noted).at(version)) }
          let indexes = runsReads ? Array(noted.indexes) : read.frontier(in: Hyperbee(copy).at(version))
          try #require(indexes.contains { copy.blocks[$0] == nil })
          for index in indexes { copy.blocks[index] = try origin.block(at: index) }
          tripCount += 1
        }
      }
    }
  }

  private static let count = 5_000
  private let log = MemoryLog()

  private func key(_ number: Int) -> [UInt8] { [UInt8(number >> 8), UInt8(number & 255)] }

  /// The even numbers, in no order. Each value is the key of another entry.
  init() throws {
    let batch = try Hyperbee(log).batch()
    for step in 0..<Self.count { try batch.put(key(2 * (step * 1_237 % Self.count)), key(2 * step)) }
    try batch.flush()
  }

  @Test(arguments: [true, false], [1, 2] as [UInt64])
  func everyBlockOfAReadIsPrepared(runsReads: Bool, seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    func number(_ limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }
    func bound() -> [UInt8]? { number(3) == 0 ? key(number(2 * Self.count)) : nil }
    for _ in 0..<25 {
      let (range, reverse) = (KeyRange(gt: bound(), gte: bound(), lt: bound(), lte: bound()), number(2) == 0)
      let (limit, skipped, wanted) = (number(2) == 0 ? nil : number(600), number(2) * number(300), key(number(10_000)))
      func answers(_ bee: Hyperbee) throws -> [Hyperbee.Entry?] {
        var entries = try bee.range(range, reverse: reverse, limit: limit)
        let first = try entries.next()
        _ = try entries.skip(skipped)
        return try [bee.get(wanted), first] + (0..<300).map { _ in try entries.next() }
      }
      let far = Far(log, runsReads: runsReads)
      #expect(try answers(Hyperbee(far)) == answers(Hyperbee(log)))
      #expect(far.unpreparedCount == 0)
    }
  }

  @Test func aPageOfAnIndexTakesOneTripOrTwoForEachLevel() throws {
    for (runsReads, trips) in [(true, 1...1), (false, 6...24)] {
      let far = Far(log, runsReads: runsReads)
      let bee = Hyperbee(far)
      let page = try bee.range(KeyRange(gt: key(4_000)), reverse: false, limit: 100, followsValues: true).collect()
      #expect(try page.compactMap { try bee.get($0.value ?? []) }.count == 100)
      #expect(trips ~= far.tripCount && far.unpreparedCount == 0, "\(far.tripCount)")
    }
  }

  @Test func largeEntriesAreNotFetchedFarAhead() throws {
    let far = Far(log, runsReads: true)
    far.blockByteCount = 64 << 10
    var entries = try Hyperbee(far).range()
    _ = try entries.next()
    #expect(far.copy.blocks.count < 10 && far.unpreparedCount == 0)
  }

  @Test func aCountFetchesTreeNodesInFewTrips() throws {
    let far = Far(log, runsReads: true)
    #expect(try Hyperbee(far).count() == Self.count)
    #expect(far.tripCount == 3 && far.unpreparedCount == 0)
    #expect(far.copy.blocks.count < Self.count / 3)
  }
}
