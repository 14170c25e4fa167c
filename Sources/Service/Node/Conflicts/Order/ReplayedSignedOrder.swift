package import Autobase
package import AutobaseOrder
package import ByteCoding
package import Database
import Hypercore
package import HypercoreCrypto
import Registry

/// The signed order of logs that come without a system view, with the states that a node would have recorded.
package final class ReplayedSignedOrder: SignedOrder {
  package var view = DatabaseView(MemoryLog(), initial: .registry)
  private var states = [OrderState()]
  /// Whether the logs lack their beginning. The second state is then the one at which they begin.
  private let isLate: Bool
  private let read: (Checkout) -> OplogMessage?

  package init(after start: SignedStart.State?, read: @escaping (Checkout) -> OplogMessage?) {
    (isLate, self.read) = (start != nil, read)
    guard let start else { return }
    states.append(
      OrderState(
        place: 1, viewLength: start.info.views.first?.length ?? 0, lengths: start.members.mapValues(\.length),
        heads: start.info.heads))
  }

  /// Adds an atomic batch that was applied. As at a node, ignored entries enter with the first batch that has seen them.
  ///
  /// - Parameter members: the writers before the batch.
  package func append(_ batch: [Checkout], viewLength: UInt64, members: Set<Fixed32>) throws {
    var state = states[states.count - 1]
    var open = try message(batch[0]).heads
    let last = batch[batch.count - 1]
    while let head = open.popLast() {
      state.heads.removeAll { $0 == head }
      guard !members.contains(head.key), !state.lengths.includes(head) else { continue }
      for length in (state.lengths[head.key] ?? 0) + 1...head.length {
        open += try message(Checkout(key: head.key, length: length)).heads
      }
      state.lengths.include(head)
    }
    state.lengths.include(last)
    (state.place, state.viewLength, state.heads) = (
      end + 1, viewLength, state.heads.filter { $0.key != last.key } + [last]
    )
    states.append(state)
  }

  package var end: UInt64 { UInt64(states.count - 1) }
  package func state(atMost place: UInt64) -> OrderState { states[Int(min(place, end))] }
  package func firstState(after place: UInt64) -> OrderState? { place < end ? states[Int(place) + 1] : nil }

  package func state(after state: OrderState) throws -> OrderState? {
    if isLate, state.place == 0 { throw LogError.notStored }
    return firstState(after: state.place)
  }

  package func message(_ entry: Checkout) throws -> OplogMessage {
    guard let message = read(entry) else { throw LogError.notStored }
    return message
  }
}
