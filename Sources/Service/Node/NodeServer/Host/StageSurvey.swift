import JSON
import RegistryNode

/// Lets the stage for calls, which has no peers, get a ``PeerSurvey`` from the stage that has.
///
/// One notes the time of its question, and the other notes the answer with that time. Use it only on the event loop.
final class StageSurvey {
  private let notes: StageNotes
  private var callers: [([JSON]) -> Void] = []
  /// The time of the last question that was asked or taken up.
  private var time: UInt64 = 0

  private static let patienceMilliseconds: UInt64 = 10_000

  init(_ notes: StageNotes) { self.notes = notes }

  /// In the stage for calls. Callers that come during a round share its result.
  func ask(at now: UInt64, completion: @escaping ([JSON]) -> Void) {
    callers.append(completion)
    guard callers.count == 1 else { return }
    time = max(now, time + 1)
    notes.survey = StageNotes.Survey(time: time, answer: [])
    collect(at: now)
  }

  /// In the stage for calls, after each turn.
  func collect(at now: UInt64) {
    guard !callers.isEmpty else { return }
    let survey = notes.survey(of: .peers)
    guard survey == nil || survey?.time == time || now > time + Self.patienceMilliseconds else { return }
    let answer = survey.flatMap { $0.time == time ? try? JSON(parsing: $0.answer) : nil }
    for caller in exchange(&callers, with: []) { caller(answer?.array ?? []) }
  }

  /// In the stage for peers, after each turn.
  func answer(by ask: (@escaping ([JSON]) -> Void) -> Void) {
    guard let asked = notes.survey(of: .calls)?.time, asked > time else { return }
    time = asked
    ask { [notes] in notes.survey = StageNotes.Survey(time: asked, answer: JSON.array($0).utf8()) }
  }
}
