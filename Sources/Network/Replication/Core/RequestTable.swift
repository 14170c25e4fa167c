/// The unanswered requests to one peer.
///
/// Ids are positions in a table, so they stay small. After a cancellation, the position is reused under a higher
/// id, so that a late answer matches no request.
struct RequestTable: Sendable {
  enum Kind: UInt8, Sendable { case free, block, section, upgrade, hash, seek, manifest, reorg, reorgHash, link }

  struct Entry: Sendable {
    var kind = Kind.free
    /// Whether the request also asks for a newer head.
    var hasUpgrade = false
    /// Whether that head may be shorter than ours.
    var isEarlier = false
    /// Our length, if the request is for a longer head that the peer cannot prove from there.
    var replacedLength: UInt64?
    /// Whether nobody waits for the blocks: see ``CoreReplicator/setBackfill(_:at:)``.
    var isBackfill = false
    var fork: UInt64 = 0
    /// Block index, flat-tree index or byte offset.
    var target: UInt64 = 0
    /// The end of a section.
    var end: UInt64 = 0
    /// Length before the upgrade.
    var start: UInt64 = 0
    /// Length after the upgrade, or of the tree that proves a section.
    var length: UInt64 = 0
    var time: UInt64 = 0
    /// See ``Pace/load(ofSize:beside:)``.
    var load = 0
    /// Number of the request, which shows its age.
    var sequence: UInt64 = 0
    var generation: UInt64 = 0

    var hasBlock: Bool { kind == .block || kind == .section }
  }

  static let capacity: UInt64 = 1 << 16

  private(set) var entries: [Entry] = []
  private var free: [Int] = []
  /// Number of unanswered requests, without cancelled ones.
  private(set) var count = 0
  /// Number of requests for blocks among them.
  private(set) var blockCount = 0
  private var sequence: UInt64 = 0

  /// Adds a request and returns its id.
  mutating func insert(_ new: Entry) -> UInt64 {
    var entry = new
    sequence += 1
    entry.sequence = sequence
    count += 1
    if entry.hasBlock { blockCount += 1 }
    if let slot = free.popLast() {
      entry.generation = entries[slot].generation
      entries[slot] = entry
      return entry.generation * Self.capacity + UInt64(slot) + 1
    }
    entries.append(entry)
    return UInt64(entries.count)
  }

  var hasRoom: Bool { !free.isEmpty || UInt64(entries.count) < Self.capacity - 1 }

  func entry(_ id: UInt64) -> Entry? {
    let slot = Int(id % Self.capacity) - 1
    guard slot >= 0, slot < entries.count, entries[slot].kind != .free,
      entries[slot].generation == id / Self.capacity
    else { return nil }
    return entries[slot]
  }

  mutating func remove(_ id: UInt64) {
    guard let entry = entry(id) else { return }
    let slot = Int(id % Self.capacity) - 1
    count -= 1
    if entry.hasBlock { blockCount -= 1 }
    entries[slot].kind = .free
    free.append(slot)
  }

  /// Cancels requests. Their answers may still arrive.
  mutating func cancel(where isUseless: (Entry) -> Bool) -> [(id: UInt64, entry: Entry)] {
    let found = outstanding.filter { isUseless($0.entry) }
    for (id, _) in found {
      remove(id)
      // A new id makes the position available at once: a late answer to the old id matches no request.
      entries[Int(id % Self.capacity) - 1].generation += 1
    }
    return found
  }

  var outstanding: [(id: UInt64, entry: Entry)] {
    entries.enumerated().compactMap { slot, entry in
      entry.kind == .free
        ? nil : (entry.generation * Self.capacity + UInt64(slot) + 1, entry)
    }
  }
}
