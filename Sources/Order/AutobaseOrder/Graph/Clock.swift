/// For each active indexer, the length of its log that a node has seen; 0 for nothing.
///
/// Clocks are read far more often than anything else in a node. They use unmanaged memory, so that reading them does no
/// reference counting. The owner of a clock must deallocate it.
struct Clock {
  private let words: UnsafeMutablePointer<UInt64>
  let count: Int

  init(count: Int) {
    words = .allocate(capacity: max(count, 1))
    words.initialize(repeating: 0, count: max(count, 1))
    self.count = count
  }

  func deallocate() { words.deallocate() }

  subscript(indexer: Int) -> UInt64 {
    get {
      assert(indexer < count)
      return words[indexer]
    }
    nonmutating set {
      assert(indexer < count)
      words[indexer] = newValue
    }
  }

  /// Takes the maximum of both clocks for each indexer.
  func merge(_ other: Clock) {
    for i in 0..<count where other.words[i] > words[i] { words[i] = other.words[i] }
  }

  /// For how many indexers this clock has seen at least as much as the other one.
  func count(atLeast other: Clock) -> Int {
    var found = 0
    for i in 0..<count { found &+= words[i] >= other.words[i] ? 1 : 0 }
    return found
  }

  /// For how many indexers this clock has seen more than the other one.
  func count(above other: Clock) -> Int {
    var found = 0
    for i in 0..<count { found &+= words[i] > other.words[i] ? 1 : 0 }
    return found
  }
}
