import ByteCoding

/// The system view in memory: its info, and the changes made by the current node (docs/reference/formats/autobase.md
/// §5.2–5.3). Keep the order of all lists, because it determines the content of blocks.
struct SystemState {
  var info: SystemInfo
  /// Member records to write, in the order of the changes. The last record of a key counts.
  private(set) var changes: [(key: Fixed32, member: Member)] = []
  /// Writers with a new length, in the order in which they first changed.
  private(set) var clockUpdates: [Checkout] = []
  private(set) var isIndexerUpdate = false

  init(_ info: SystemInfo = SystemInfo()) { self.info = info }

  /// The length that the current node gives a writer, or 0.
  func clockUpdate(_ key: Fixed32) -> UInt64 { clockUpdates.first { $0.key == key }?.length ?? 0 }

  /// Whether the current node changes a writer's length.
  func isUpdated(_ key: Fixed32) -> Bool { clockUpdates.contains { $0.key == key } }

  func change(_ key: Fixed32) -> Member? { changes.last { $0.key == key }?.member }

  mutating func clear() {
    changes.removeAll(keepingCapacity: true)
    clockUpdates.removeAll(keepingCapacity: true)
    isIndexerUpdate = false
  }

  mutating func put(_ key: Fixed32, _ member: Member) { changes.append((key, member)) }

  /// Makes a node a head of the applied graph.
  mutating func addHead(_ key: Fixed32, length: UInt64, heads: [Checkout]) {
    var i = 0
    while i < info.heads.count {
      let head = info.heads[i]
      if !heads.contains(head) {
        guard head.key == key else {
          i += 1
          continue
        }
        if head.length > length { return }
      }
      info.heads.swapRemove(at: i)
    }
    info.heads.append(Checkout(key: key, length: length))
    if let index = clockUpdates.firstIndex(where: { $0.key == key }) {
      clockUpdates[index].length = length
    } else {
      clockUpdates.append(Checkout(key: key, length: length))
    }
    if info.pendingIndexers.contains(key) {
      activateIndexer(key, length: length)
    } else if let index = info.indexers.firstIndex(where: { $0.key == key }) {
      info.indexers[index].length = length
    }
  }

  mutating func activateIndexer(_ key: Fixed32, length: UInt64) {
    if length == 0 {
      if !info.pendingIndexers.contains(key) { info.pendingIndexers.append(key) }
      return
    }
    if let index = info.pendingIndexers.firstIndex(of: key) { info.pendingIndexers.swapRemove(at: index) }
    if let index = info.indexers.firstIndex(where: { $0.key == key }) {
      info.indexers[index].length = length
    } else {
      info.indexers.append(Checkout(key: key, length: length))
      if info.members > 0 { isIndexerUpdate = true }
    }
  }

  mutating func deactivateIndexer(_ key: Fixed32) {
    guard let index = info.indexers.firstIndex(where: { $0.key == key }) else { return }
    info.indexers.remove(at: index)
    isIndexerUpdate = true
  }
}

extension Array {
  /// Removes an element by moving the last one into its place.
  fileprivate mutating func swapRemove(at index: Int) {
    swapAt(index, count - 1)
    removeLast()
  }
}
