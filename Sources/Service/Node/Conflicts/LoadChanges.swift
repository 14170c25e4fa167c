import AutobaseOrder
package import ByteCoding
package import CompactEncoding
import Database
package import Definitions
import HyperDB
import Hypercore
import HypercoreCrypto
import JSON

/// What the writes of one load have changed, at their places in the signed order.
///
/// A node gives the writes of a load atomic batches of their own, so each difference across such a batch is the load's. Only
/// the signed order counts: until then, a write of another node can still come first, and be what the load has replaced.
package struct LoadChanges {
  package struct Record {
    package let collection: RecordCollection
    fileprivate let key: Value
    /// The record that the load has found, and the record that it has left. Nil stands for no record.
    package fileprivate(set) var before: Value?
    package fileprivate(set) var after: Value?
    /// Whether another caller has written the record between two writes of the load. ``before`` is what that caller has left.
    package fileprivate(set) var isInterleaved = false
    /// Whether another caller has since written the same as the load. No condition would keep an undo from erasing that write.
    package fileprivate(set) var isRewritten = false
    /// Whether another caller has since changed the record, and a write with a condition has set it back. The undo of a later
    /// load does that, and the log does not tell it from other such writes.
    package fileprivate(set) var isRestored = false

    /// Whether there is something to take back, and nobody has written the record since.
    ///
    /// - Parameter evenIfRestored: whether the writes with conditions are known to be undos.
    package func isToBeUndone(evenIfRestored: Bool) -> Bool {
      before != after && !isRewritten && (evenIfRestored || !isRestored)
    }

    /// The collection and the key, for messages.
    package var name: String {
      "\(collection.name) \(String(decoding: collection.name(of: key).utf8(), as: UTF8.self))"
    }
  }

  package enum Obstacle: Error {
    case unsigned
    /// The node has later changes that are not signed, so their effect on the load's records is not certain.
    case laterUnsigned
    case compacted
    /// The node has skipped this part of the history, and has not fetched it yet.
    case notStored
  }

  /// The length of the view before the load's first write.
  package private(set) var startLength: UInt64 = 0
  private var byTarget: [[UInt8]: Record] = [:]

  /// The records that differ, or that keep an early write of the load, in the order of their collections and keys.
  package var records: [Record] {
    byTarget.filter { $1.before != $1.after || $1.isInterleaved }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
      .map(\.value)
  }

  /// - Parameters:
  ///   - entries: the indexes of the load's entries in the log of `writer`, in ascending order.
  ///   - stored: the lengths of the logs that the node has, signed or not.
  ///   - viewLength: the length that these logs give the view. It must be signed.
  /// - Throws: an ``Obstacle``.
  package init(
    entries: [Range<UInt64>], of writer: Fixed32, stored: VectorClock, viewLength: UInt64, in order: StoredSignedOrder
  ) throws {
    guard let first = entries.first else { return }
    var place = order.end
    do {
      let newest = try order.state(atMost: place)
      place = try order.place(before: Checkout(key: writer, length: first.lowerBound + 1), within: newest)
      var state = try order.state(atMost: place)
      startLength = state.viewLength
      var rest = entries[...]
      while let step = try order.step(after: state) {
        state = step.after
        guard step.hasValues, let entry = step.applied.last else { continue }
        if entry.key == writer { rest = rest.drop { $0.upperBound < entry.length } }
        if entry.key == writer, rest.first?.contains(entry.length - 1) == true {
          try add(own: step, in: order.view)
        } else {
          try add(foreign: StepWrites(step, in: order))
        }
      }
      // A write of an equal value changes no view, so nodes need not sign it until another write follows.
      let signedLength = state.lengths[writer] ?? 0
      for range in entries {
        for index in range.clamped(to: signedLength..<UInt64.max) {
          guard try Self.changesNothing(Checkout(key: writer, length: index + 1), after: state, in: order) else {
            throw Obstacle.unsigned
          }
        }
      }
      guard state.viewLength >= viewLength else { throw Obstacle.laterUnsigned }
      for (key, end) in stored where !state.removed.contains(key) {
        for length in stride(from: end, to: state.lengths[key] ?? 0, by: -1) {
          if key == writer, entries.contains(where: { $0.contains(length - 1) }) { continue }
          try add(unsigned: Checkout(key: key, length: length), in: order)
        }
      }
    } catch LogError.blockNotAvailable {
      throw try order.isCompacted(place) ? Obstacle.compacted : Obstacle.notStored
    }
  }

  /// Whether a log entry would leave all records as they are in a state.
  private static func changesNothing(
    _ entry: Checkout, after state: OrderState, in order: StoredSignedOrder
  ) throws -> Bool {
    let view = try order.view.signed(state.viewLength)
    let writes = LoggedWrite.all(in: [(entry, try order.message(entry).value)], try view.definition())
    return try writes.allSatisfy { write in
      try write.changes?.allSatisfy { try $0.keeps(view.get($0.collection, $0.value)) } ?? false
    }
  }

  /// Notes the records to which an entry that is not signed gives the same values as the load.
  private mutating func add(unsigned entry: Checkout, in order: StoredSignedOrder) throws {
    for write in LoggedWrite.all(in: [(entry, try order.message(entry).value)], try order.view.definition()) {
      for change in write.changes ?? [] {
        // Members ignore a change whose key cannot be written.
        guard let target = try? change.target(), let record = byTarget[target], try !write.isDecided(in: order.view)
        else { continue }
        if try change.keeps(record.after) { byTarget[target]?.isRewritten = true }
      }
    }
  }

  private mutating func add(own step: OrderStep, in view: DatabaseView) throws {
    guard !step.blocks.isEmpty else { return }
    let definition = try view.definition()
    var differences = try view.database().differences(from: step.blocks.lowerBound, to: step.blocks.upperBound)
    while let difference = try differences.next() {
      guard let collection = definition.historicCollection(difference.collection),
        let value = difference.left ?? difference.right
      else { continue }
      let target = try Change(.delete, collection, value).target()
      var record = Record(collection: collection, key: value, before: difference.left, after: difference.right)
      if let earlier = byTarget[target] {
        let isUntouched = earlier.after == difference.left && !earlier.isRewritten && !earlier.isRestored
        if isUntouched { record.before = earlier.before }
        record.isInterleaved = earlier.isInterleaved || !isUntouched
      }
      byTarget[target] = record
    }
  }

  private mutating func add(foreign writes: StepWrites) throws {
    for (number, written) in writes.records.enumerated() {
      guard var record = byTarget[written.target], !record.isRewritten else { continue }
      let left = try record.collection.storedJSON(record.after)
      for effect in try writes.effects(onRecord: number) {
        let isEqual = effect.after == left
        record.isRestored = isEqual && effect.before != left && effect.change?.condition != nil
        if isEqual, !record.isRestored { record.isRewritten = true }
      }
      byTarget[written.target] = record
    }
  }
}

extension Change {
  /// Whether the change leaves a record as it is. Nil stands for no record.
  fileprivate func keeps(_ record: Value?) throws -> Bool {
    // A patch that does not fit is refused, and changes nothing.
    let result: Value? =
      switch kind {
      case .put: .some(value)
      case .patch: record.map { (try? patching($0)) ?? $0 }
      case .delete: .none
      }
    return try collection.storedJSON(result) == collection.storedJSON(record)
  }
}
