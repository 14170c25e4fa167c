import Hyperbee
import Hypercore
import Testing

@Suite struct BatchEndTests {
  /// Few keys leave a tree of one node, whose keys are all replaced.
  @Test(arguments: [1, 5, 400]) func onlyTheEndsOfBatchesAreFound(keyCount: Int) throws {
    let log = MemoryLog()
    let bee = Hyperbee(log)
    var (ends, number): (Set<UInt64>, Int) = ([0, 1], 0)
    for round in 0..<150 {
      let batch = try bee.batch()
      for _ in 0...round % 9 {
        number += 1
        let key = Array("\(number * 7919 % keyCount)".utf8)
        if round > 60, number % 3 == 0 { try batch.delete(key) } else { try batch.put(key, [UInt8(round)]) }
      }
      try batch.flush()
      ends.insert(log.length)
    }
    #expect(try Set((0...log.length + 1).filter { try bee.endsBatch(at: $0) }).symmetricDifference(ends).isEmpty)
  }
}
