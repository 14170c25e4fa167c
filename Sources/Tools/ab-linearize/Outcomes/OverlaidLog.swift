import Hypercore

/// A log that continues another one in memory.
final class OverlaidLog: AppendableLog {
  private let below: any ReadableLog
  private let own: MemoryLog

  init(_ below: any ReadableLog, _ own: MemoryLog = MemoryLog()) { (self.below, self.own) = (below, own) }

  var length: UInt64 { below.length + own.length }
  var fork: UInt64 { own.fork }

  func block(at index: UInt64) throws -> [UInt8] {
    try index < below.length ? below.block(at: index) : own.block(at: index - below.length)
  }

  func append(_ blocks: [[UInt8]]) throws -> UInt64 { try below.length + own.append(blocks) }
  func truncate(to length: UInt64) throws { try own.truncate(to: length - below.length) }
  func snapshot() throws -> any ReadableLog { OverlaidLog(below, try own.snapshot() as? MemoryLog ?? own) }
}
