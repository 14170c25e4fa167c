import JSON
import RegistryNode

/// Lets the calls stage, which has no peers, get a ``PeerSurvey`` from the peers stage.
///
/// The calls stage writes the time of its request to its ``StageNotes``. The peers stage writes the result to its own
/// notes, with the same time.
final class StageSurvey {
  private let notes: StageNotes
  private var callers: [([JSON]) -> Void] = []
  /// The time that identifies the last request that this stage made or accepted.
  private var time: UInt64 = 0

  private static let timeoutMilliseconds: UInt64 = 10_000

  init(_ notes: StageNotes) { self.notes = notes }

  /// Requests a survey, in the calls stage. Callers that arrive during a survey share its result.
  func ask(at now: UInt64, completion: @escaping ([JSON]) -> Void) {
    callers.append(completion)
    guard callers.count == 1 else { return }
    time = max(now, time + 1)
    notes.survey = StageNotes.Survey(time: time, answer: [])
    collect(at: now)
  }

  /// Delivers the result once it is there, or an empty one after a timeout. The calls stage runs this in each tick.
  func collect(at now: UInt64) {
    guard !callers.isEmpty else { return }
    let survey = notes.survey(of: .peers)
    guard survey == nil || survey?.time == time || now > time + Self.timeoutMilliseconds else { return }
    let answer = survey.flatMap { $0.time == time ? try? JSON(parsing: $0.answer) : nil }
    for caller in exchange(&callers, with: []) { caller(answer?.array ?? []) }
  }

  /// Starts a survey if a new one was requested. The peers stage runs this in each tick.
  func answer(by ask: (@escaping ([JSON]) -> Void) -> Void) {
    guard let asked = notes.survey(of: .calls)?.time, asked > time else { return }
    time = asked
    ask { [notes] in notes.survey = StageNotes.Survey(time: asked, answer: JSON.array($0).utf8()) }
  }
}
