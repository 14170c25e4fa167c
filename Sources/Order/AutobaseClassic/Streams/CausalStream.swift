/// The published version whose rules decide the order.
public enum CausalOrder: Sendable {
  /// On ties the smaller key comes first; batches stay together.
  case alpha9
  /// On ties the input that was added first comes first; the entries of a batch are ordered one by one.
  case alpha8
}

/// The entries of some inputs, newest first, in the deterministic order that all bases with the same inputs share.
///
/// The newest entry of each input is a *head*. The stream repeatedly returns the head that no other head depends on and
/// that alone has seen the least; the previous entry of its input replaces it. See the head comment of the module.
///
/// The contents of a stream are fixed when it is made: later entries and inputs are not part of it. The stream never
/// returns an entry that depends on a missing one: ``next()`` then throws
/// ``ClassicError/unavailable(key:seq:length:)``, and can be called again after the missing entry has arrived.
public struct CausalStream {
  private let roster: Roster
  private let includesAcks: Bool
  private let keepsBatches: Bool
  private let ranks: [Int]?
  private var cursors: [InputCursor]
  /// The known lengths of the inputs, beyond which no link can be followed.
  private var lengths: [UInt64]
  private var heads: [Head?]
  private var forks: ForkIndex
  private var prefix: ClockTable
  private var operations: UInt64 = 0
  /// Heads that were not read yet.
  private var unopened: [(column: Int, seq: UInt64)]
  /// The head that was returned last. It was not replaced yet.
  private var passed: Int?
  /// The head whose batch is being returned.
  private var batch: Int?

  /// - Parameters:
  ///   - inputs: in the order in which they were added.
  ///   - start: the newest entries of the stream. The stream is empty when it names other inputs.
  init(
    _ inputs: [InputLog], start: CausalClock, order: CausalOrder, includesAcks: Bool, roster: Roster,
    derived: DerivedClocks
  ) {
    self.roster = roster
    self.includesAcks = includesAcks
    keepsBatches = order == .alpha9
    let count = roster.count
    let sorted = inputs.enumerated().sorted { $0.element.key < $1.element.key }
    ranks = order == .alpha8 ? sorted.map(\.offset) : nil
    cursors = []
    for (column, (_, input)) in sorted.enumerated() {
      cursors.append(InputCursor(input, column: column, roster: roster, direction: .backward, derived: derived))
    }
    lengths = cursors.map(\.input.length)
    heads = [Head?](repeating: nil, count: count)
    forks = ForkIndex(count: count)
    prefix = roster.emptyTable
    unopened = []
    for entry in start.entries {
      guard let column = roster.index(of: entry.key) else {
        unopened = []
        break
      }
      unopened.append((column, entry.seq))
    }
  }

  /// Returns the next older entry; nil at the end.
  ///
  /// - Throws: ``ClassicError``, or an error of the storage.
  public mutating func next() throws -> CausalNode? {
    while true {
      try open()
      if let passed { try advance(passed) }
      guard let place = try choose() else { return nil }
      guard let head = heads[place] else { preconditionFailure("a fork has an entry") }
      passed = place
      if keepsBatches && head.batch.isLast && !head.batch.isFirst { batch = place }
      if head.value == nil && !includesAcks { continue }
      let node = InputNode(
        key: roster.keys[place], seq: head.seq, value: head.value, batch: head.batch, clock: head.clock.clock(roster))
      return CausalNode(node: node, clock: CausalClock(table: prefix), operations: operations)
    }
  }

  private mutating func choose() throws -> Int? {
    if let batch { return batch }
    if let place = forks.smallest(ranks: ranks) { return place }
    if forks.isEmpty { return nil }
    throw ClassicError.cycle(keys: heads.indices.filter { heads[$0] != nil }.map { roster.keys[$0] })
  }

  private mutating func open() throws {
    while let (column, seq) = unopened.last {
      let head = try load(column, seq)
      place(column, head)
      unopened.removeLast()
    }
  }

  /// Replaces a head that was returned with the previous entry of its input.
  private mutating func advance(_ column: Int) throws {
    guard let old = heads[column] else { preconditionFailure("a head that was passed is there") }
    if batch == column && !old.batch.isFirst {
      guard old.seq > 0 else {
        throw cursors[column].input.malformed(
          old.seq, "it claims to be part of a batch of log entries that begins before the start of the log")
      }
      let head = try load(column, old.seq - 1)
      guard head.batch.index == old.batch.index - 1, head.batch.rest == old.batch.rest + 1 else {
        throw cursors[column].input.malformed(
          head.seq, "its position in a batch of log entries does not fit the position of the next block")
      }
      heads[column] = head
    } else {
      let head = old.seq == 0 ? nil : try load(column, old.seq - 1)
      batch = nil
      place(column, head)
    }
    passed = nil
  }

  private mutating func place(_ column: Int, _ head: Head?) {
    let length = head.map { $0.seq + 1 } ?? 0
    operations = operations &- forks.lengths[column] &+ length
    prefix.set(column, length)
    heads[column] = head
    if let head { forks.replace(column, length: length, clock: head.clock) } else { forks.remove(column) }
  }

  /// Reads an entry, and checks that every entry it has seen is known.
  private mutating func load(_ column: Int, _ seq: UInt64) throws -> Head {
    let head = try cursors[column].head(at: seq)
    for index in lengths.indices where head.clock.row[index] > lengths[index] {
      let input = cursors[index].input
      // Entries after the end of a frozen input are not needed.
      if let frozen = input.frozenLength, frozen <= lengths[index] { continue }
      lengths[index] = input.length
      let linked = head.clock.row[index]
      if linked > lengths[index] {
        throw ClassicError.unavailable(key: input.key, seq: linked - 1, length: lengths[index])
      }
    }
    return head
  }
}
