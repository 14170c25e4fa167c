import Autobase
import ByteCoding
import Corestore
import HyperDB
import Hyperbee
import Hypercore
import Registry

/// Keeps the ``EntryCount`` beside the view close to its signed end.
///
/// A view has no count yet after it was fetched from peers, or has moved to a new core. It may be large, so it is counted
/// in slices, between which the node answers its callers.
struct EntryCounter {
  /// How many blocks the signed view grows before the entries are counted again. An entry is four blocks.
  var interval: UInt64 = 8192
  /// The entries that one step counts.
  var sliceCount = 8192

  private enum State {
    case resting(untilLength: UInt64)
    case counting(RecordIterator, length: UInt64, count: Int)
  }

  private var state = State.resting(untilLength: 0)
  private var viewKey: Fixed32?

  /// Whether ``step(_:)`` has more to do even if the view does not grow.
  var isCounting: Bool { if case .counting = state { true } else { false } }

  mutating func step(_ node: RegistryNode) throws {
    let view = try node.base.view(RegistryView.name)
    if viewKey != view.key { (viewKey, state) = (view.key, .resting(untilLength: interval)) }
    do {
      if case .resting(let length) = state, view.signedLength >= length { try begin(at: view.signedLength, node) }
      try countSlice(node)
    } catch is LogError {
      // The operator has cleared blocks of the view meanwhile.
      state = .resting(untilLength: view.signedLength + interval)
    }
  }

  private mutating func begin(at length: UInt64, _ node: RegistryNode) throws {
    let log = try node.viewLog()
    guard log.contiguousLength >= length else { return log.close() }
    let known = try EntryCount(storedWith: log)
    if let known, length < known.length + interval { return state = .resting(untilLength: known.length + interval) }
    let schema = node.view.database.schema
    if let known, length <= known.length + 4 * UInt64(sliceCount) {
      try store(EntryCount.count(HyperDB(node.view.database.bee.at(length), schema), from: known), at: length, node)
    } else {
      // The signed log, since a reorder truncates the view under a reader.
      state = .counting(
        try HyperDB(Hyperbee(log).at(length), schema).find(EntryCount.collection), length: length, count: 0)
    }
  }

  private mutating func countSlice(_ node: RegistryNode) throws {
    guard case .counting(var rest, let length, let count) = state else { return }
    let added = try rest.skip(sliceCount)
    guard added == sliceCount else { return try store(count + added, at: length, node) }
    state = .counting(rest, length: length, count: count + added)
  }

  private mutating func store(_ count: Int, at length: UInt64, _ node: RegistryNode) throws {
    let log = try node.viewLog()
    try EntryCount(count: count, at: length, of: log).store(with: log)
    state = .resting(untilLength: length + interval)
  }
}
