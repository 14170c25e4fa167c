package import Autobase
package import AutobaseOrder
import ByteCoding
package import Corestore
package import Database
import Hyperbee
import Hypercore
package import HypercoreCrypto
import IndexEncoder
import Registry

/// The signed order as a node has recorded it in its system view. A place is a length of that view.
///
/// Signed blocks never change, so no transaction lasts longer than one read, and the node can go on meanwhile.
package final class StoredSignedOrder: SignedOrder {
  /// The signed parts of a database's two views.
  package struct Extent: Equatable, Sendable {
    package let system: Checkout
    package let view: Checkout

    package init(_ base: Autobase) throws {
      let log = try base.view(RegistryView.name)
      system = Checkout(key: base.systemKey, length: min(base.signedLength, base.indexedLength))
      view = Checkout(key: log.key, length: min(log.signedLength, log.length))
    }
  }

  package private(set) var view = DatabaseView(MemoryLog(), initial: .registry)
  package private(set) var extent: Extent
  /// Called before each read, so that long work can pause, or end by throwing.
  package var beforeRead: () throws -> Void = {}
  private let store: Corestore
  private var system = Hyperbee(MemoryLog())
  private var logs: [Fixed32: Hypercore] = [:]
  /// The first place that a compaction has kept.
  private var start: UInt64 = 0
  private var lastMessage: (entry: Checkout, message: OplogMessage)?

  package var end: UInt64 { extent.system.length }

  package init(_ store: Corestore, _ extent: Extent) throws {
    (self.store, self.extent) = (store, extent)
    try move(to: extent)
  }

  /// Takes in what was signed since.
  package func move(to extent: Extent) throws {
    func signed(_ part: Checkout) throws -> any ReadableLog {
      try part.length == 0 ? MemoryLog() : PartialLog(log(part.key), key: part.key, length: part.length) { _ in nil }
    }
    system = Hyperbee(try signed(extent.system), options: .init(cachedNodes: 64))
    // The last definition saves parsing it again.
    let known = extent.view.key == self.extent.view.key ? try? view.definition() : nil
    view = DatabaseView(try signed(extent.view), initial: known ?? .registry, cacheByteCount: 1 << 20)
    (self.extent, start) = (extent, try extent.system.length == 0 ? 0 : log(extent.system.key).cut().state)
  }

  private func log(_ key: Fixed32) throws -> Hypercore {
    if logs[key] == nil, try store.has(key: key) { logs[key] = try store.get(key: key, isReadOnly: true) }
    guard let log = logs[key] else { throw LogError.notStored }
    return log
  }

  /// The length of the view up to which a compaction has given up states.
  package var compactedLength: UInt64 { (try? log(extent.view.key).cut().state) ?? 0 }

  /// Whether the blocks of the step at a place are missing because of a compaction. It keeps some states without their entries.
  func isCompacted(_ place: UInt64) throws -> Bool {
    guard start > 0 else { return false }
    guard let state = try ifStored({ try state(atMost: place) }) else {
      return try place < firstState(after: 0)?.place ?? 0
    }
    return try state.viewLength < compactedLength
      || state.viewLength == compactedLength && ifStored({ try step(after: state) }) == nil
  }

  /// The length of a writer's log as far as the store has heard of it, with the blocks that are not fetched yet.
  func knownLength(of writer: Fixed32) throws -> UInt64 { try ifStored { try log(writer).length } ?? 0 }

  /// Tells the order up to a place from any other; nil if the store lacks the hashes.
  func hash(at place: UInt64) -> Fixed32? { try? log(extent.system.key).treeHash(at: place) }

  /// The stored log entries of removed writers that come after a state, and so are in no signed order.
  package func unorderedWrites(after state: OrderState) throws -> [Checkout] {
    try state.removed.sorted().flatMap { writer in
      try stride(from: (state.lengths[writer] ?? 0) + 1, through: knownLength(of: writer), by: 1)
        .map { Checkout(key: writer, length: $0) }.filter { entry in try ifStored { try message(entry) }?.value != nil }
    }
  }

  package func message(_ entry: Checkout) throws -> OplogMessage {
    if let lastMessage, lastMessage.entry == entry { return lastMessage.message }
    try beforeRead()
    let message = try OplogMessage(decoding: log(entry.key).block(at: entry.length - 1))
    lastMessage = (entry, message)
    return message
  }

  package func state(atMost place: UInt64) throws -> OrderState {
    try beforeRead()
    return try store.read {
      for length in stride(from: min(place, end), to: 1, by: -1) {
        guard length >= start else { throw LogError.notStored }
        var state = OrderState()
        guard try state.take(system.get(sequence: length - 1)) else { continue }
        var members = try system.at(length).range(KeyRange(gte: [1, 0], lt: [1, 1]))
        while let entry = try members.next() { _ = try state.take(entry) }
        return state
      }
      return OrderState()
    }
  }

  package func state(after state: OrderState) throws -> OrderState? {
    try beforeRead()
    guard state.place >= start else { throw LogError.notStored }
    var next = state
    return try store.read {
      for sequence in stride(from: max(state.place, 1), to: end, by: 1)
      where try next.take(system.get(sequence: sequence)) {
        return next.viewLength <= extent.view.length ? next : nil
      }
      return nil
    }
  }

  package func firstState(after place: UInt64) throws -> OrderState? {
    var length = max(place + 1, start)
    while length <= end, let block = try log(extent.system.key).storedBlockIndexes(in: length - 1..<end, limit: 1).first
    {
      if let state = try ifStored({ try state(atMost: block + 1) }), state.place > place { return state }
      length = block + 2
    }
    return nil
  }
}

extension OrderState {
  /// Takes a block of the system view (docs/reference/formats/autobase.md §5), and returns whether it ends a state.
  fileprivate mutating func take(_ entry: Hyperbee.Entry) throws -> Bool {
    if let writer = Fixed32(entry.key.dropFirst(2)) {
      let member = try Member(decoding: entry.value ?? [])
      lengths[writer] = member.length
      if member.isRemoved { removed.insert(writer) } else { removed.remove(writer) }
      return false
    }
    let info = try SystemInfo(decoding: entry.value ?? [])
    (place, viewLength, heads) = (entry.sequence + 1, info.views.first?.length ?? 0, info.heads)
    return true
  }
}
