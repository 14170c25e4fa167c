import ByteCoding

/// The applied nodes that are not indexed yet, and the final state before them. There is one record for each flush
/// of the system view, in applied order (docs/reference/formats/autobase.md §6.2). The stored copy lets a restart keep the
/// tip.
///
/// The cost of every operation depends on the size of the change, not on the length of the tip.
struct AppliedTip {
  /// The boot record as stored.
  private(set) var boot: BootRecord?
  /// Length of the system view that is final.
  private(set) var indexedLength: UInt64 = 0
  private(set) var indexedInfo = SystemInfo()
  /// Whether the last final node is known to have changed a view other than the system view.
  private(set) var endsWithViewChange = false
  private var records: [LinearizerUpdate] = []
  /// What each of `records` did to the views. Not stored, so it is unknown after a restart.
  private var effects: [ViewEffect] = []
  /// Number of records at the start of `records` that were dropped.
  private var dropped = 0
  /// Sequence number of the first record.
  private var first: UInt64 = 0
  /// Sequence numbers of the stored records. Those from `staleFrom` on are out of date.
  private var stored: Range<UInt64> = 0..<0
  private var staleFrom: UInt64 = 0

  init() {}

  /// Loads the stored records. The info is not among them: it is in the core that the boot record names.
  init(_ entries: [(key: [UInt8], value: [UInt8])], _ boot: BootRecord? = nil) throws {
    self.boot = boot
    indexedLength = boot?.systemLength ?? 0
    try add(entries[...])
  }

  /// Adds the records that another process has stored after those of this tip.
  ///
  /// - Returns: false if the stored tip does not begin and go on as this one does.
  mutating func readNewRecords(in log: StoredWriterLog?) throws -> Bool {
    guard let log, let last, let key = lastStoredKey, stored == first..<next,
      try log.hasRecord(LinearizerUpdate.recordKey(sequence: first)), case let entries = try log.records(from: key),
      entries.first?.key == key, entries[0].value == last.encoded()
    else { return false }
    try add(entries.dropFirst())
    return true
  }

  private mutating func add(_ entries: ArraySlice<(key: [UInt8], value: [UInt8])>) throws {
    for entry in entries {
      guard let sequence = LinearizerUpdate.sequence(ofRecordKey: entry.key) else { continue }
      if records.isEmpty { first = sequence }
      guard sequence == next else {
        throw AutobaseError.corrupt(
          "this node's list of the log entries that it has applied is damaged: "
            + "expected item \(next), but found item \(sequence)")
      }
      records.append(try LinearizerUpdate(decoding: entry.value))
      effects.append(.other)
    }
    stored = first..<next
    staleFrom = next
  }

  /// Takes over what the nodes did to the views from a tip with the same records.
  mutating func takeEffects(of other: AppliedTip) {
    if boot == other.boot, all == other.all { effects[dropped...] = other.effects[other.dropped...] }
  }

  /// The key of the last record in the store, as far as this tip knows.
  var lastStoredKey: [UInt8]? { stored.last.map { LinearizerUpdate.recordKey(sequence: $0) } }

  private var next: UInt64 { first + UInt64(count) }
  var count: Int { records.count - dropped }
  var isEmpty: Bool { count == 0 }
  var last: LinearizerUpdate? { isEmpty ? nil : records.last }
  subscript(index: Int) -> LinearizerUpdate { records[dropped + index] }
  var all: ArraySlice<LinearizerUpdate> { records[dropped...] }

  /// Length of the system view with all applied nodes.
  var systemLength: UInt64 { last?.systemLength ?? indexedLength }

  /// Adds a record. An empty tip starts numbering at 0 again.
  mutating func append(_ record: LinearizerUpdate, _ effect: ViewEffect = .other) {
    if isEmpty { reset() }
    records.append(record)
    effects.append(effect)
  }

  /// Drops the records of the last `count` nodes.
  ///
  /// - Returns: in applied order, the first of these nodes that made blocks in the views and did nothing else, with the
  ///   lengths that the views had after each of them. None if a node changed the indexers, since that changed the keys
  ///   under which the views are listed, also those of empty views.
  @discardableResult
  mutating func undo(_ count: Int) -> [(node: Checkout, lengths: [UInt64])] {
    var undone: [(node: Checkout, lengths: [UInt64])] = []
    var (left, hasNewKeys) = (UInt64(count), false)
    while left > 0, !isEmpty, let record = records.popLast(), let effect = effects.popLast() {
      left -= min(left, record.batch)
      staleFrom = min(staleFrom, next)
      hasNewKeys = hasNewKeys || record.indexers
      switch effect {
      case .none: continue
      case .blocks(let lengths): undone.append((Checkout(key: record.key, length: record.length), lengths))
      case .other: undone.removeAll()
      }
    }
    return hasNewKeys ? [] : undone.reversed()
  }

  /// Number of records of the first `count` nodes, and the length of the system view after these nodes.
  func end(of count: Int) -> (records: Int, systemLength: UInt64) {
    var (left, records, length) = (UInt64(count), 0, indexedLength)
    while left > 0, records < self.count {
      left -= min(left, self[records].batch)
      length = self[records].systemLength
      records += 1
    }
    return (records, length)
  }

  /// Marks the first `count` nodes as final and drops their records.
  mutating func index(_ count: Int, info: (UInt64) throws -> SystemInfo) rethrows {
    let (records, length) = end(of: count)
    if length != indexedLength {
      let new = try info(length)
      let isChange = new.views != indexedInfo.views && isReached(new, byLastOf: records)
      begin(at: length, new)
      endsWithViewChange = isChange
    }
    dropped += records
    first += UInt64(records)
    if dropped >= 64, dropped * 2 >= self.records.count {
      self.records.removeSubrange(..<dropped)
      effects.removeSubrange(..<dropped)
      dropped = 0
    }
  }

  /// Whether the views have got their lengths in `info` only with the last flush of the first `count` records.
  private func isReached(_ info: SystemInfo, byLastOf count: Int) -> Bool {
    // Views only grow, so the sum stands for all lengths.
    let sum = info.views.reduce(0) { $0 + $1.length }
    for index in dropped..<dropped + count {
      switch effects[index] {
      case .blocks(let lengths) where lengths.reduce(0, +) == sum:
        return records[index].systemLength == self[count - 1].systemLength
      case .other: return false
      case .blocks, .none: continue
      }
    }
    return false
  }

  /// Sets the final state that comes before the records.
  mutating func begin(at length: UInt64, _ info: SystemInfo) {
    indexedLength = length
    indexedInfo = info
    endsWithViewChange = false
  }

  /// Removes all records, for example after a change of indexers.
  mutating func reset() {
    records.removeAll()
    effects.removeAll()
    dropped = 0
    first = 0
    staleFrom = 0
  }

  /// Stores the changes. Call it inside a transaction.
  mutating func store(_ new: BootRecord, in local: any LocalLog) throws {
    if new != boot {
      try local.setUserData(UserDataKey.boot, new.encoded())
      boot = new
    }
    try store { key, value in try local.setRecord(key, value) }
  }

  mutating func store(_ put: (_ key: [UInt8], _ value: [UInt8]?) throws -> Void) rethrows {
    let live = first..<next
    for sequence in stored.lowerBound..<min(max(live.lowerBound, stored.lowerBound), stored.upperBound) {
      try put(LinearizerUpdate.recordKey(sequence: sequence), nil)
    }
    for sequence in max(min(live.upperBound, stored.upperBound), stored.lowerBound)..<stored.upperBound
    where !live.contains(sequence) && sequence >= live.lowerBound {
      try put(LinearizerUpdate.recordKey(sequence: sequence), nil)
    }
    let changed = min(stored.upperBound, staleFrom)
    let start = stored.contains(live.lowerBound) ? max(live.lowerBound, changed) : live.lowerBound
    for sequence in start..<max(start, live.upperBound) {
      try put(
        LinearizerUpdate.recordKey(sequence: sequence), records[dropped + Int(sequence - first)].encoded())
    }
    stored = live
    staleFrom = next
  }
}
