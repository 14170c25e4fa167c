import ByteCoding
import DequeModule
import ProtomuxRPC
import RegistryCalls

/// The writes without options that a server has stored, until their outcome is known or they count as accepted.
///
/// A log is signed in order. So one question about the newest write covers all earlier writes at the same server, and only
/// those that the order can refuse need a question of their own afterwards.
struct PendingOutcomes {
  struct Write {
    let number: Int
    /// Nil for a plain write at a node of release 0.6.0. Only that node can tell when the write is signed.
    let ticket: [UInt8]?
    let holdsOnceSigned: Bool
    let server: Fixed32
    let storedTime: UInt64
    /// Whether a node has given up on the write's signature. Such a write is never sent again.
    var isLate = false
  }

  /// While further writes flow, a question is only about writes of this age, which are mostly signed by then. A question that has
  /// to wait makes the indexers vote without rest, which slows a load.
  private static let ageMilliseconds: UInt64 = 400

  private var waiting: Deque<Write> = []
  /// The writes that the covering question in flight is about. That question names the last of them.
  private var covered: [Write] = []
  /// The signed writes whose own questions are yet to be sent, and those whose questions are in flight.
  private var due: Deque<Write> = []
  private var asked: [Int: Write] = [:]

  var count: Int { waiting.count + covered.count + due.count + asked.count }

  mutating func add(_ write: Write) { waiting.append(write) }

  func hasWrites(atOtherThan server: Fixed32) -> Bool {
    [waiting.first, covered.first, due.first, asked.values.first].contains { $0 != nil && $0?.server != server }
  }

  /// Returns the writes to ask about now.
  ///
  /// - Parameter isBusy: whether further writes are on their way.
  mutating func takeQuestions(at now: UInt64, isBusy: Bool) -> [Write] {
    var questions: [Write] = []
    while asked.count < CallRunner.maximumCallCount, let write = due.popFirst() {
      asked[write.number] = write
      questions.append(write)
    }
    guard covered.isEmpty, let first = waiting.first else { return questions }
    // The margin lets one question cover the writes of some time.
    if isBusy, now < first.storedTime + Self.ageMilliseconds * 5 / 4 { return questions }
    covered = Array(
      waiting.prefix { $0.server == first.server && (!isBusy || now >= $0.storedTime + Self.ageMilliseconds) })
    waiting.removeFirst(covered.count)
    return questions + covered.suffix(1)
  }

  /// Takes the answer to the question about a write.
  ///
  /// - Returns: the writes that end with this answer. Those without a result are accepted.
  mutating func told(
    about number: Int, _ answer: Result<[UInt8], RPCError>
  ) -> [(number: Int, result: Result<[UInt8], RPCError>?)] {
    let code = answer.failureCode
    let result: Result<[UInt8], RPCError>? =
      if case .failure = answer, code?.isOutcome != true { nil } else { answer.map { Decision($0)?.bytes ?? [] } }
    if asked.removeValue(forKey: number) != nil { return [(number, result)] }
    guard covered.last?.number == number else { return [] }
    let earlier = exchange(&covered, with: []).dropLast()
    var ended = [(number: number, result: result)]
    for write in earlier {
      if result != nil, write.holdsOnceSigned, code != .ignored {
        ended.append((write.number, .success([])))
      } else if result != nil, write.ticket != nil {
        due.append(write)
      } else {
        ended.append((write.number, nil))
      }
    }
    return ended
  }

  mutating func noteLateness() { for index in covered.indices { covered[index].isLate = true } }

  /// Has all questions asked again, since their connection has ended.
  mutating func connectionEnded() {
    let earlier = Array(asked.values) + due + covered
    guard !earlier.isEmpty else { return }
    waiting = Deque(earlier + waiting)
    (asked, due, covered) = ([:], [], [])
  }

  mutating func take(where isMeant: (Write) -> Bool) -> [Write] {
    connectionEnded()
    defer { waiting.removeAll(where: isMeant) }
    return Array(waiting.filter(isMeant))
  }
}

extension Result where Failure == RPCError {
  var failureCode: FailureCode? { if case .failure(let error) = self { FailureCode(error.cause?.code) } else { nil } }
}
