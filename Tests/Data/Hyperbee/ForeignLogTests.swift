import Hyperbee
import Hypercore
import Testing

/// A bee begins to write to a log that is there already: only to one that is a bee's.
@Suite struct ForeignLogTests {
  static let others: [[UInt8]] = [
    Array("a line of text".utf8), [], [0],
    // The header of another protocol.
    [0x0a, 5] + Array("other".utf8),
  ]

  @Test(arguments: others)
  func foreignLogIsNotWritten(first: [UInt8]) throws {
    for count in 1...2 {
      let log = MemoryLog([[UInt8]](repeating: first, count: count))
      let bee = Hyperbee(log)
      for bee in [bee, bee.sub("a")] {
        #expect(throws: BeeError.self) { try bee.put([1], [2]) }
        #expect(throws: BeeError.self) { try bee.delete([1]) }
        let batch = try bee.batch()
        #expect(throws: BeeError.self) { try batch.put([1], nil) }
        #expect(throws: BeeError.self) { try batch.flush() }
      }
      #expect(log.length == count)
    }
  }

  @Test func replacedLogIsCheckedAgain() throws {
    let log = MemoryLog()
    let bee = Hyperbee(log)
    try bee.put([1], [1])
    try log.truncate(to: 0)
    try log.append([[7]])
    #expect(throws: BeeError.self) { try bee.put([1], [2]) }
    try log.truncate(to: 0)
    #expect(try bee.put([1], [2]) && log.length == 2)
  }

  /// A log whose beginning was not fetched can be continued.
  @Test func logWithoutItsBeginningCanBeContinued() throws {
    let whole = MemoryLog()
    let bee = Hyperbee(whole)
    try bee.delete([1])
    #expect(whole.length == 1)
    #expect(throws: LogError.self) { try Hyperbee(PartialLog(whole)).put([9], nil) }
    try bee.put([1], nil)
    #expect(try Hyperbee(PartialLog(whole)).put([9], nil))
    #expect(try bee.get([9]) != nil)
  }
}

/// A log whose first block is not stored here.
private final class PartialLog: AppendableLog {
  private let log: MemoryLog
  init(_ log: MemoryLog) { self.log = log }

  var length: UInt64 { log.length }
  var fork: UInt64 { log.fork }
  func block(at index: UInt64) throws -> [UInt8] {
    guard index > 0 else { throw LogError.blockNotAvailable(index: 0, length: length) }
    return try log.block(at: index)
  }
  func append(_ blocks: [[UInt8]]) throws -> UInt64 { try log.append(blocks) }
  func truncate(to length: UInt64) throws { try log.truncate(to: length) }
  func snapshot() throws -> any ReadableLog { self }
}
