package import AutobaseOrder
package import ByteCoding
import Hyperbee
import Hypercore

/// What the engine has done with a log entry. That depends on the members at the entry's place, not on the present ones.
package enum EntryFate {
  /// No state includes the entry yet.
  case open
  case applied
  /// Its writer was no member at its place.
  case skipped
  /// The history that would tell is not stored.
  case unknown
}

extension Autobase {
  /// Finds the first state of the system view that includes an entry, and looks at its writer in the state before.
  ///
  /// - Throws: `LogError.blockNotAvailable` for a block that the node can still fetch.
  package func fate(of entry: Checkout) throws -> EntryFate {
    let start = system.view.cut.state
    func includes(_ length: UInt64) throws -> Bool {
      try system.member(entry.key, at: stateEnd(within: length))?.length ?? 0 >= entry.length
    }
    guard try system.get(entry.key)?.length ?? 0 >= max(entry.length, 1) else { return .open }
    // Most questions are about recent entries.
    var (low, high, step) = (system.length, system.length, UInt64(2))
    repeat {
      guard low > start else { return try wasAlwaysMember(since: entry) ? .applied : .unknown }
      (low, high, step) = (low - min(step, low - start), low, step * 2)
    } while try includes(low)
    while high - low > 1 {
      let middle = low + (high - low) / 2
      if try includes(middle) { high = middle } else { low = middle }
    }
    let before = try stateEnd(within: low)
    if before == 0 { return entry.key == key ? .applied : .skipped }
    guard let old = try system.member(entry.key, at: before), !old.isRemoved else { return .skipped }
    let end = try system.member(entry.key, at: high)?.length ?? 0
    if end == entry.length { return .applied }

    // Skipped entries leave no state. So the first batch of a writer that was added again includes them, too.
    if let message = storedMessage(entry) { return message.batch > end - entry.length ? .applied : .skipped }
    guard let block = try system.bee.at(before).get(SystemView.memberKey(entry.key))?.sequence, block >= start else {
      return try wasAlwaysMember(since: entry) ? .applied : .unknown
    }
    return try system.member(entry.key, at: stateEnd(within: block))?.isRemoved == true ? .unknown : .applied
  }

  /// The value of a log entry; nil if it has none, or is not stored.
  package func storedValue(of entry: Checkout) -> [UInt8]? { storedMessage(entry)?.value }

  /// The stored values of the atomic batch that ends with an entry, the last one first.
  package func storedValues(endingWith last: Checkout) -> [(entry: Checkout, value: [UInt8])] {
    var values: [(entry: Checkout, value: [UInt8])] = []
    for length in stride(from: last.length, to: 0, by: -1) {
      let entry = Checkout(key: last.key, length: length)
      guard let message = storedMessage(entry), entry == last || message.batch > 1 else { break }
      if let value = message.value { values.append((entry, value)) }
    }
    return values
  }

  /// How many entries of a writer's log the signed order has.
  package func signedEntryCount(of writer: Fixed32) throws -> UInt64 {
    try system.member(writer, at: min(signedLength, indexedLength))?.length ?? 0
  }

  package func storedMessage(_ entry: Checkout) -> OplogMessage? {
    try? entry.length > 0 && storage.isStored(entry.key) ? messages(of: entry.key).message(entry.length) : nil
  }

  /// The length of the last whole state within the first blocks of the system view.
  private func stateEnd(within length: UInt64) throws -> UInt64 {
    try stride(from: length, to: 1, by: -1).first { try SystemView.info(at: $0, system.bee) != nil } ?? 0
  }

  /// Whether the present state proves that a writer was not removed since an entry. The removal of an indexer would have
  /// ended the system core, and its log says since which entry it knows the present one.
  private func wasAlwaysMember(since entry: Checkout) throws -> Bool {
    if try system.allMembers().count == 1 { return true }
    guard let newest = indexedInfo.indexers.first(where: { $0.key == entry.key }),
      let digest = try? CheckpointState.digest(at: newest.length, messages(of: entry.key).message)
    else { return false }
    return digest.value == systemKey && digest.length <= entry.length
  }
}
