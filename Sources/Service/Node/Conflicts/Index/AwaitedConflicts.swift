import ByteCoding
import Database
import HypercoreCrypto

/// The closed conflicts that a later note can still open, since their callers may yet fail to get the final outcome.
struct AwaitedConflicts: Sendable {
  private var items: [ConflictID: (mark: ConflictMark, entries: [Checkout])] = [:]
  /// How far the last review has read the log of each awaited write. It is not stored.
  private var readLengths: [Fixed32: UInt64]?

  var count: Int { items.count }

  /// The conflicts by the writers whose notes can open them.
  var byWriter: [Fixed32: [ConflictMark]] {
    items.values.reduce(into: [:]) { all, item in
      for entry in item.entries { all[entry.key, default: []].append(item.mark) }
    }
  }

  mutating func add(_ mark: ConflictMark, awaiting entries: [Checkout]) {
    (items[mark.id], readLengths) = ((mark, entries), nil)
  }

  mutating func remove(where isMeant: (ConflictMark) throws -> Bool) rethrows {
    items = try items.filter { try !isMeant($0.value.mark) }
  }

  /// Reads the notes that have arrived, and forgets the conflicts that stay closed.
  ///
  /// - Returns: the conflicts with a write that was merely accepted after all.
  mutating func review(_ cache: StepCache) throws -> [ConflictMark] {
    let hasNews = try readLengths?.contains { writer, length in
      try ifStored { try cache.order.message(Checkout(key: writer, length: length + 1)) } != nil
    }
    guard hasNews != false else { return [] }
    var (next, opened) = (Self(), [ConflictMark]())
    // In their order, each part of a log is read once.
    for (mark, entries) in items.values.sorted(by: { $0.mark.rank < $1.mark.rank }) {
      let standings = try entries.map(cache.standings.standing(ofAwaited:))
      switch standings.min() {
      case .accepted: opened.append(mark)
      case .awaited: next.add(mark, awaiting: zip(entries, standings).filter { $1 == .awaited }.map(\.0))
      case .answered, nil: break
      }
    }
    let writers = Set(next.items.values.flatMap(\.entries).map(\.key))
    next.readLengths = Dictionary(uniqueKeysWithValues: writers.map { ($0, cache.standings.lastRead(of: $0) ?? 0) })
    self = next
    return opened
  }
}

extension AwaitedConflicts: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.uint(UInt64(items.count))
    for (mark, entries) in items.values {
      writer.value(mark)
      writer.array(entries)
    }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    self.init()
    for _ in 0..<(try reader.count()) { try add(reader.value(), awaiting: reader.array(minimumSize: 33)) }
  }
}
