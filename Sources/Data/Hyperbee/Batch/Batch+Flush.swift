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
    var encoder = BlockEncoder()
    var blocks: [[UInt8]] = []
    blocks.reserveCapacity(pending.count)
    for i in pending.indices {
      // Encode each block before the next one is compacted. A node that is superseded since then names the offsets that
      // nodes of later blocks had before their compaction.
      if i < pending.count - 1 {
        compact(i)
      } else {
        pending[i].index[0] = Child(new: pending[i].root)
      }
      let operation = pending[i]
      blocks.append(encoder.encode(key: operation.key, value: operation.value, levels: operation.index))
    }
    let length = try log.append(blocks)
    if !hasMarks {
      bee.live.give(pending[pending.count - 1].root, size: size, version: length, epoch: log.epoch)
    }
    return length
  }

  /// Drops the nodes that later operations of the batch rewrote. See the comment on ``Batch``.
  private func compact(_ i: Int) {
    let sequence = base + UInt64(i)
    var index: [Child?] = []
    swap(&index, &pending[i].index)
    var position = 0
    while position < index.count {
      if let child = index[position], child.sequence == sequence {
        child.offset = position
        position += 1
      } else {
        let last = index.removeLast()
        if position < index.count { index[position] = last }
      }
    }
    pending[i].index = index
  }
}
