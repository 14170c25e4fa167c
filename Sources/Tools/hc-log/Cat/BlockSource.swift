import ByteCoding
import Corestore
import Hypercore
import RecordStream
import StoreToolKit
import ToolKit

final class BlockSource: BlockOrigin {
  let log: Hypercore
  let text: String
  var key: Fixed32 { log.key }
  private(set) var fork: UInt64
  /// The record before the blocks.
  private(set) var record: StreamCore
  /// The command that fetches what the logs of a base lack.
  var fetchCommand: String?
  /// The block to write next.
  var next: UInt64 { range.lowerBound }
  /// The number of blocks that a signed state stands for.
  private var skipped: UInt64 = 0
  private let store: Corestore
  private var reader: BlockReader
  private var range: Range<UInt64>
  private let first: UInt64
  /// Whether to report truncations, and to wait for blocks that are not stored yet.
  private let follows: Bool
  private var recent = RecentBlocks()

  /// Selects a range of blocks in the current state of the log.
  ///
  /// - Parameters:
  ///   - name: the name of the log in the store.
  ///   - nodeName: the name of the node that writes it.
  init(
    _ log: Hypercore, as text: String, in store: Corestore, range: BlockRange, name: String?, nodeName: String?,
    follows: Bool
  ) throws {
    self.log = log
    self.text = text
    self.store = store
    self.follows = follows
    let head = try log.head()
    guard let blocks = range.resolve(length: head.length) else {
      throw ToolError(
        .negative, "the requested blocks are outside the log \(text), which has \(counted(head.length, "block"))")
    }
    reader = try BlockReader(log, as: text, in: store)
    self.range = blocks
    first = blocks.lowerBound
    fork = head.fork
    var record = StreamCore(core: log.key, length: head.length, fork: head.fork)
    record.name = name
    record.nodeName = nodeName
    record.byteLength = head.byteLength
    record.manifest = log.manifest?.encoded()
    record.treeHash = head.rootHash
    record.signature = head.signature
    self.record = record
  }

  /// Leaves out the blocks before `start`, and those that the node has neither fetched nor applied.
  func narrow(from start: UInt64, appliedLength: UInt64) throws {
    (skipped, range) = (start, start..<max(start, range.upperBound))
    guard case let end = try stored(range), end < range.upperBound, end >= appliedLength else { return }
    range = start..<end
    (record.length, record.byteLength, record.treeHash, record.signature) = (end, nil, nil, nil)
  }

  /// Writes the available blocks. When following a log, stops at a termination signal.
  ///
  /// - Throws: ``LogTruncated`` when blocks were removed. When following, ``update()`` reports that instead.
  func copy(to writer: BlockWriter) throws {
    let range = follows ? range.lowerBound..<(try stored(range)) : range
    do {
      try reader.forEach(range) { index, block in
        try writer.write(block, at: index, of: self)
        self.range = index + 1..<max(index + 1, self.range.upperBound)
        if follows {
          recent.add(block, at: index)
          if Signals.termination != nil { throw Interrupted() }
        }
      }
    } catch LogError.blockNotAvailable(let index, let length) where index < length {
      if let fetchCommand {
        throw ToolError(
          .negative,
          "block \(index) of \(text) is not stored here: a node lacks the oldest "
            + "blocks if it joined late or has compacted its history",
          hint: "to fetch the missing blocks, run `\(fetchCommand)` with the address of a node that has them")
      }
      throw ToolError(
        .negative, "block \(index) of \(text) is not stored here",
        hints: [
          "\(here: "hc-log replicate") fetches the block from peers",
          "pass --range \(index + 1).. to continue after the missing block",
        ])
    } catch is LogTruncated where follows {
    } catch is Interrupted {}
  }

  /// A termination signal arrived before all blocks were written.
  private struct Interrupted: Error {}

  /// Applies changes of the log.
  ///
  /// - Returns: how many of the written blocks are still valid; nil when all of them are.
  func update() throws -> UInt64? {
    try store.read {
      let next = range.lowerBound
      var kept = next
      if log.fork != fork, next > first {
        kept = try max(recent.unchangedLength(reader.unchangedLength, in: log), min(first, log.length))
      }
      fork = log.fork
      reader = try BlockReader(log, as: text, in: store)
      range = max(skipped, min(kept, log.length))..<max(skipped, log.length)
      return range.lowerBound < next && next > first ? range.lowerBound : nil
    }
  }

  /// The end of the blocks that can be read: before the first one that is not stored, or the end of the range.
  private func stored(_ blocks: Range<UInt64>) throws -> UInt64 {
    try store.read {
      guard try !log.has(blocks) else { return blocks.upperBound }
      var end = max(blocks.lowerBound, min(log.contiguousLength, blocks.upperBound))
      while end < blocks.upperBound, try log.has(end) { end += 1 }
      return end
    }
  }
}
