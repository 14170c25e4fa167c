import Hyperbee
import Hypercore

/// A log that counts the blocks that are read, and tells how far it was truncated.
final class CountingLog: AppendableLog, RewindingLog {
  private let log = MemoryLog()
  private var readCount = 0
  private var truncations: [UInt64] = []

  var length: UInt64 { log.length }
  var fork: UInt64 { log.fork }
  func snapshot() throws -> any ReadableLog { try log.snapshot() }
  func append(_ blocks: [[UInt8]]) throws -> UInt64 { try log.append(blocks) }
  func unchangedLength(since epoch: UInt64) -> UInt64 { truncations[Int(epoch)...].min() ?? length }

  func truncate(to length: UInt64) throws {
    try log.truncate(to: length)
    if fork > truncations.count { truncations.append(length) }
  }

  func block(at index: UInt64) throws -> [UInt8] {
    readCount += 1
    return try log.block(at: index)
  }

  func reads(_ body: () throws -> Void) rethrows -> Int {
    let before = readCount
    try body()
    return readCount - before
  }
}
