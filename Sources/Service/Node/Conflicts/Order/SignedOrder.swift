package import AutobaseOrder
package import ByteCoding
package import Database
import Hypercore
package import HypercoreCrypto

/// A length for each writer's log.
package typealias VectorClock = [Fixed32: UInt64]

/// The signed order of a database, after one of its atomic batches.
package struct OrderState {
  /// Grows along the order, and is 0 at its beginning. Not every number has a state.
  package var place: UInt64 = 0
  package var viewLength: UInt64 = 0
  /// How far each log is ordered, its ignored entries included.
  package var lengths = VectorClock()
  /// The entries that no other one has seen. The last one ends the batch.
  var heads: [Checkout] = []
  /// The writers whose next entries are ignored.
  var removed: Set<Fixed32> = []
  /// False if only the place and the length of the view are known.
  var isComplete = true
}

/// The signed order of a database, from a store or from a pipe. Reads throw `LogError.blockNotAvailable` for what is not there.
package protocol SignedOrder: AnyObject {
  /// The database at the last state, or later.
  var view: DatabaseView { get }
  /// No state has a greater place.
  var end: UInt64 { get }
  func state(atMost place: UInt64) throws -> OrderState
  /// Nil after the last one.
  func state(after state: OrderState) throws -> OrderState?
  /// The next state that can be read.
  func firstState(after place: UInt64) throws -> OrderState?
  func message(_ entry: Checkout) throws -> OplogMessage
}

extension SignedOrder {
  func step(after state: OrderState) throws -> OrderStep? {
    guard state.isComplete else { throw LogError.notStored }
    return try self.state(after: state).map { try OrderStep(from: state, to: $0, in: self) }
  }

  /// The last place before `end` whose state is early enough, or 0. The search begins at `end`, since most are near.
  ///
  /// - Parameter isEarly: gets nil for a state that is not stored.
  func lastPlace(before end: UInt64, where isEarly: (OrderState?) -> Bool) throws -> UInt64 {
    var (low, high, distance) = (end, end, UInt64(1))
    repeat {
      (low, high, distance) = (low - min(low, distance), low, distance * 2)
    } while try low > 0 && !isEarly(ifStored { try state(atMost: low) })
    while high - low > 1 {
      let middle = low + (high - low) / 2
      if isEarly(try ifStored { try state(atMost: middle) }) { low = middle } else { high = middle }
    }
    return low
  }

  /// The place just before the step with a log entry, or else the last one that is not stored.
  func place(before entry: Checkout, within state: OrderState) throws -> UInt64 {
    try lastPlace(before: state.place) { $0?.lengths.includes(entry) != true }
  }
}

extension VectorClock {
  func includes(_ entry: Checkout) -> Bool { entry.length <= self[entry.key] ?? 0 }
  mutating func include(_ entry: Checkout) { if !includes(entry) { self[entry.key] = entry.length } }
  mutating func include(_ other: VectorClock) { merge(other) { Swift.max($0, $1) } }
}

/// Nil if `body` needs a block that is not stored.
func ifStored<Result>(_ body: () throws -> Result) throws -> Result? {
  do { return try body() } catch LogError.blockNotAvailable { return nil }
}

extension LogError {
  static var notStored: LogError { .blockNotAvailable(index: 0, length: 0) }
}
