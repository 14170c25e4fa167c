import Hypercore

extension Batch {
  /// Appends the blocks of all operations together and closes the batch. Without operations nothing is appended.
  ///
  /// - Returns: the length of the log afterwards.
  /// - Throws: ``BeeError/logChanged(expectedLength:foundLength:expectedEpoch:foundEpoch:)`` when the log was changed
  ///   since the first operation, and errors of the log.
  @discardableResult
  public func flush() throws -> UInt64 {
    guard isOpen else { throw BeeError.batchClosed }
    defer { close() }
    guard !pending.isEmpty else { return log.length }
    return try log.writing { try write() }
  }

  private func write() throws -> UInt64 {
    guard log.length == base, log.epoch == tree.epoch else {
      throw BeeError.logChanged(
        expectedLength: base, foundLength: log.length, expectedEpoch: tree.epoch, foundEpoch: log.epoch)
    }
    var blocks: [[UInt8]] = []
    blocks.reserveCapacity(pending.count)
    for (number, operation) in pending.enumerated() {
      // Encode each block before the next one is compacted. A node that is superseded since then names the offsets that
      // nodes of later blocks had before their compaction.
      let isLast = number == pending.count - 1
      let levels =
        isLast
        ? numbering.levels(operation.index, root: operation.root)
        : numbering.compact(operation.index, of: base + UInt64(number))
      numbering.updateLinks(of: levels)
      blocks.append(BlockEncoder.encode(key: operation.key, value: operation.value, levels: levels))
    }
    let length = try log.append(blocks)
    bee.journal?.add(pending, at: base)
    if !hasMarks {
      bee.live.give(pending[pending.count - 1].root, size: size, version: length, epoch: log.epoch)
    }
    return length
  }
}
