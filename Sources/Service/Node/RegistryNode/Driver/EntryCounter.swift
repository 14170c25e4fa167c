import Autobase
import ByteCoding
import Corestore
import HyperDB
import Hyperbee
import Hypercore
import Registry

/// Keeps the ``EntryCount`` of each collection beside the view close to its signed end.
///
/// A view has no count yet after it was fetched from peers, or has moved to a new core. It may be large, so it is counted
/// in slices, between which the node answers its callers.
struct EntryCounter {
  /// How many blocks the signed view grows before the records are counted again. An entry is four blocks.
  var interval: UInt64 = 8192
  /// The records that one step counts.
  var sliceCount = 8192

  private enum State {
    case resting(untilLength: UInt64)
    /// The collections that are too large for one step, and how many records of each are counted.
    case counting([(collection: String, rest: RecordIterator, count: Int)], length: UInt64)
  }

  private var state = State.resting(untilLength: 0)
  private var counted: (key: Fixed32, cut: Cut)?

  /// Whether ``step(_:)`` has more to do even if the view does not grow.
  var isCounting: Bool { if case .counting = state { true } else { false } }

  mutating func step(_ node: RegistryNode) throws {
    let view = try node.base.view(RegistryView.name)
    if case let cut = view.cut, counted?.key != view.key || counted?.cut != cut {
      (counted, state) = ((view.key, cut), .resting(untilLength: interval))
    }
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
    guard log.wholeLength >= length else { return log.close() }
    let definition = try node.records.definition(at: length)
    var large: [(collection: String, rest: RecordIterator, count: Int)] = []
    var next = length + interval
    for name in definition.collections.map(\.fullName) {
      let countName = definition.database.countName(of: name)
      let known = try EntryCount(of: countName, storedWith: log)
      if let known, length < known.length + interval {
        next = min(next, known.length + interval)
      } else if let known, length <= known.length + 4 * UInt64(sliceCount) {
        let database = HyperDB(node.records.bee.at(length), definition.database)
        let count = try EntryCount.count(name, in: database, from: known)
        try EntryCount(count: count, at: length, of: log).store(of: countName, with: log)
      } else {
        // Read the signed log, since a reorder truncates the view under a reader.
        large.append((countName, try HyperDB(Hyperbee(log).at(length), definition.database).find(name), 0))
      }
    }
    state = large.isEmpty ? .resting(untilLength: next) : .counting(large, length: length)
  }

  private mutating func countSlice(_ node: RegistryNode) throws {
    guard case .counting(var large, let length) = state else { return }
    let added = try large[0].rest.skip(sliceCount)
    large[0].count += added
    if added < sliceCount {
      let (done, log) = (large.removeFirst(), try node.viewLog())
      try EntryCount(count: done.count, at: length, of: log).store(of: done.collection, with: log)
    }
    state = large.isEmpty ? .resting(untilLength: length + interval) : .counting(large, length: length)
  }
}
