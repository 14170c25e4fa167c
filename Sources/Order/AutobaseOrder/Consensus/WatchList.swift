import HeapModule

/// Why an indexer does not vote for a node. Each case names the earliest event that can change it.
enum MissingVote {
  /// The indexer has not seen the node. It must see this length of the writer's log.
  case seen(by: Int, writer: Int, length: UInt64)
  /// The indexer's first node that counts has not seen the target. Its nodes up to this length must be processed.
  case processed(Int, UInt64)
  /// The indexer's first node that counts has seen a competitor. The competing indexer's nodes up to this length must
  /// be yielded.
  case yielded(Int, UInt64)
}

/// Merges that wait for votes, sorted by the event they wait for, so that an event touches only the merges concerned.
struct WatchList {
  private struct Entry: Comparable {
    var threshold: UInt64
    var merge: Merge
    var place: Int

    static func < (a: Self, b: Self) -> Bool { a.threshold < b.threshold }
    static func == (a: Self, b: Self) -> Bool { a.threshold == b.threshold }
  }

  private let count: Int
  /// For each pair of indexers, the merges that wait until the first indexer has seen more of the second one's log.
  private var seen: [Heap<Entry>]
  /// For each pair, the lowest threshold in ``seen``; a fast check for every new node.
  private var firstSeen: [UInt64]
  private var processed: [Heap<Entry>]
  private var yielded: [Heap<Entry>]
  private var woken: [Entry] = []
  private var openCount = 0
  private var entryCount = 0

  init(indexers count: Int) {
    self.count = count
    let pairs = count > 1 ? count * count : 0
    seen = Array(repeating: Heap(), count: pairs)
    firstSeen = Array(repeating: .max, count: pairs)
    processed = Array(repeating: Heap(), count: count)
    yielded = processed
  }

  mutating func opened() { openCount += 1 }

  mutating func closed() {
    openCount -= 1
    if entryCount > 64 && entryCount > 4 * openCount * (count / 2 + 1) { dropClosed() }
  }

  mutating func add(_ reason: MissingVote, _ merge: Merge, _ place: Int) {
    entryCount += 1
    switch reason {
    case .seen(let viewer, let writer, let length):
      let pair = viewer * count + writer
      seen[pair].insert(Entry(threshold: length, merge: merge, place: place))
      firstSeen[pair] = min(firstSeen[pair], length)
    case .processed(let indexer, let length):
      processed[indexer].insert(Entry(threshold: length, merge: merge, place: place))
    case .yielded(let indexer, let length):
      yielded[indexer].insert(Entry(threshold: length, merge: merge, place: place))
    }
  }

  /// An indexer's log has seen what this clock says.
  mutating func seen(by viewer: Int, _ clock: Clock) {
    let first = viewer * count
    for writer in 0..<count where clock[writer] >= firstSeen[first + writer] {
      wake(clock[writer], in: \.seen, first + writer)
      firstSeen[first + writer] = seen[first + writer].min?.threshold ?? .max
    }
  }

  /// An indexer's nodes are yielded up to this length.
  mutating func yielded(_ indexer: Int, _ length: UInt64) { wake(length, in: \.yielded, indexer) }

  /// Some nodes may have left the writers' windows.
  mutating func shifted(_ indexers: [WriterWindow]) {
    for i in 0..<count where !processed[i].isEmpty { wake(indexers[i].offset, in: \.processed, i) }
  }

  /// The next merge that may have a new vote, and the indexer whose vote it is.
  mutating func next() -> (Merge, Int)? {
    guard let entry = woken.popLast() else { return nil }
    return (entry.merge, entry.place)
  }

  private mutating func wake(_ level: UInt64, in heaps: WritableKeyPath<Self, [Heap<Entry>]>, _ i: Int) {
    while let first = self[keyPath: heaps][i].min, first.threshold <= level {
      _ = self[keyPath: heaps][i].popMin()
      entryCount -= 1
      if first.merge.isOpen { woken.append(first) }
    }
  }

  private mutating func dropClosed() {
    for pair in seen.indices where !seen[pair].isEmpty {
      seen[pair].removeAll { !$0.merge.isOpen }
      firstSeen[pair] = seen[pair].min?.threshold ?? .max
    }
    for i in 0..<count {
      processed[i].removeAll { !$0.merge.isOpen }
      yielded[i].removeAll { !$0.merge.isOpen }
    }
    entryCount = seen.reduce(0) { $0 + $1.count } + processed.reduce(0) { $0 + $1.count }
    entryCount += yielded.reduce(0) { $0 + $1.count }
  }
}
