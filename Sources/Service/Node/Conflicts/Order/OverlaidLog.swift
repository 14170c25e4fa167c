package import Hypercore

/// A log that continues the beginning of another log in memory.
package final class OverlaidLog: AppendableLog {
  private let below: any ReadableLog
  /// How many blocks come from the other log.
  private let start: UInt64
  private let own: MemoryLog
  /// The size of all blocks that were ever appended.
  private(set) var appendedByteCount = 0

  /// - Parameter length: how much of the other log to continue; nil for all of it.
  package init(_ below: any ReadableLog, length: UInt64? = nil, _ own: MemoryLog = MemoryLog()) {
    self.below = below
    self.own = own
    start = length ?? below.length
  }

  package var length: UInt64 { start + own.length }
  package var fork: UInt64 { own.fork }

  package func block(at index: UInt64) throws -> [UInt8] {
    try index < start ? below.block(at: index) : own.block(at: index - start)
  }

  package func append(_ blocks: [[UInt8]]) throws -> UInt64 {
    appendedByteCount += blocks.reduce(0) { $0 + $1.count }
    return try start + own.append(blocks)
  }

  package func truncate(to length: UInt64) throws { try own.truncate(to: length - start) }

  package func snapshot() throws -> any ReadableLog {
    OverlaidLog(below, length: start, try own.snapshot() as? MemoryLog ?? own)
  }
}
