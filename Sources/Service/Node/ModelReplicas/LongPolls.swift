import ByteCoding
import NodeCore
import Registry

/// Calls about copies whose callers would rather wait than ask again (docs/formats/models.md §4).
struct LongPolls {
  typealias Answer = Result<[UInt8], RegistryFailure>

  private struct Call {
    let endTime: UInt64
    /// The connection, if it waits for a loan.
    let reader: Fixed32?
    /// Gives the present answer, and whether the caller would ask again.
    let look: () -> (answer: Answer, isOpen: Bool)
    let reply: (Answer) -> Void
  }

  /// Anybody may call, and each call costs work in every turn.
  private static let limit = (count: 64, milliseconds: UInt64(1_000))

  private var calls: [Call] = []

  var nextDeadline: UInt64? { calls.map(\.endTime).min() }

  /// - Returns: false when the call must be answered now.
  mutating func add(
    for milliseconds: UInt64, at now: UInt64, reader: Fixed32?, look: @escaping () -> (answer: Answer, isOpen: Bool),
    reply: @escaping (Answer) -> Void
  ) -> Bool {
    guard milliseconds > 0, calls.count < Self.limit.count else { return false }
    calls.append(
      Call(endTime: now + min(milliseconds, Self.limit.milliseconds), reader: reader, look: look, reply: reply))
    return true
  }

  /// A reader has one loan, so its new call ends the wait for an earlier one.
  mutating func endReadThrough(of reader: Fixed32) {
    guard let index = calls.firstIndex(where: { $0.reader == reader }) else { return }
    calls.remove(at: index).reply(.success([ReadThroughRequest.Answer.notYet.rawValue]))
  }

  /// Answers those that have their result, or have waited long enough.
  mutating func answer(at now: UInt64) {
    calls.removeAll { call in
      let (answer, isOpen) = call.look()
      guard !isOpen || call.endTime <= now else { return false }
      call.reply(answer)
      return true
    }
  }
}
