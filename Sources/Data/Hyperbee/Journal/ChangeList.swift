/// The keys and values of consecutive blocks of a bee, without their tree nodes. They share one buffer, so that a list is
/// cheap to keep and to hand to another thread.
package struct ChangeList: Sendable {
  /// The sizes and the place of one change. Its value follows its key.
  private struct Item {
    let start: Int
    let keyCount: Int
    /// Nil for a block without a value.
    let valueCount: Int?
    let isDeletion: Bool
  }

  private let start: UInt64
  private var items: [Item] = []
  private var bytes: [UInt8] = []

  /// Makes an empty list that will begin with a block.
  init(from start: UInt64) { self.start = start }

  package var blocks: Range<UInt64> { start..<start + UInt64(items.count) }
  /// The memory that the changes take.
  package var byteCount: Int { bytes.count + items.count * MemoryLayout<Item>.stride }

  /// The change of one of the ``blocks``.
  package subscript(sequence: UInt64) -> HistoryIterator.Change {
    let item = items[Int(sequence - start)]
    let keyEnd = item.start + item.keyCount
    let key = Array(bytes[item.start..<keyEnd])
    let value = item.valueCount.map { Array(bytes[keyEnd..<keyEnd + $0]) }
    let entry = Hyperbee.Entry(sequence: sequence, key: key, value: value)
    return HistoryIterator.Change(kind: item.isDeletion ? .delete : .put, entry: entry)
  }

  mutating func append(_ operation: Batch.Pending) {
    let item = Item(
      start: bytes.count, keyCount: operation.key.count, valueCount: operation.value?.count,
      isDeletion: operation.growth < 0)
    items.append(item)
    bytes += operation.key
    if let value = operation.value { bytes += value }
  }

  /// Removes the blocks from a length on.
  mutating func truncate(to length: UInt64) {
    guard length < blocks.upperBound else { return }
    let count = Int(max(length, start) - start)
    guard count < items.count else { return }
    bytes.removeSubrange(items[count].start...)
    items.removeSubrange(count...)
  }

  /// A copy of the blocks from a length on, which must lie within the list or at its end.
  func suffix(from length: UInt64) -> ChangeList {
    var rest = ChangeList(from: length)
    let restItems = items[Int(length - start)...]
    guard let offset = restItems.first?.start else { return rest }
    rest.bytes = Array(bytes[offset...])
    rest.items = restItems.map { item in
      Item(
        start: item.start - offset, keyCount: item.keyCount, valueCount: item.valueCount, isDeletion: item.isDeletion)
    }
    return rest
  }
}
