import ByteCoding
import Database

/// The order in which conflicts get their requests.
///
/// A lost sum that does not fit its record may fit after other repairs, as a sale does after a lost delivery. Such a conflict
/// is tried again in another round, so that a second run finds nothing more to bring back. The other replaced writes of its
/// record keep their places behind that conflict, unless they change a field of the sum.
struct RepairQueue {
  private var round: ArraySlice<ConflictMark>
  private var nextRound: [ConflictMark] = []
  /// The conflicts whose sums have not fitted in this round.
  private var misfits: Set<ConflictID> = []
  /// The fields of those sums, by their records.
  private var awaitedFields: [[UInt8]: Set<ExactText>] = [:]
  /// Whether a request has followed the first misfit of this round.
  private var hasProgressed = false
  /// The misfits of rounds without progress, which no further round would help.
  private var hopeless: Set<ConflictID> = []

  /// - Parameter marks: sorted by their rank.
  init(_ marks: [ConflictMark]) {
    // A winner may have lost in turn. Its repair comes first, since an earlier repair expects the values of that winner.
    let replaced = marks.filter { $0.kind == .replaced }.sorted { $0.deciding > $1.deciding }
    // A refused write that holds now would count as later work for a replaced one, so the refused writes come last.
    round = (replaced + marks.filter { $0.kind == .refused })[...]
  }

  var isEmpty: Bool { round.isEmpty && nextRound.isEmpty }

  mutating func next() -> ConflictMark? {
    if round.isEmpty {
      if !hasProgressed { hopeless.formUnion(misfits) }
      round = nextRound[...]
      nextRound = []
      misfits = []
      awaitedFields = [:]
      hasProgressed = false
    }
    return round.popFirst()
  }

  /// Takes the conflict from ``next()``, and returns whether that conflict must wait behind a misfit, and will come again.
  mutating func holdsBack(_ conflict: Conflict) -> Bool {
    guard case .replaced(let record, let loser, _) = conflict.cause, let fields = awaitedFields[record.target] else {
      return false
    }
    let mayHelp = loser.changed.contains { path in path.first.map(fields.contains) ?? true }
    if !mayHelp { nextRound.append(conflict.mark) }
    return !mayHelp
  }

  /// Takes the advice on the conflict from ``next()``, and returns whether that conflict will come again.
  mutating func postpones(_ conflict: Conflict, after advice: RepairAdvice) -> Bool {
    if case .request = advice, !misfits.isEmpty { hasProgressed = true }
    guard case .replaced(let record, let loser, _) = conflict.cause else { return false }
    switch advice {
    case .left(.doesNotFit) where !hopeless.contains(conflict.mark.id):
      misfits.insert(conflict.mark.id)
      awaitedFields[record.target, default: []].formUnion((loser.change?.summedFields ?? []).map { ExactText($0) })
    // The repair of the misfit may restore the values that this conflict expects.
    case .left(.laterWork) where awaitedFields[record.target] != nil: break
    default: return false
    }
    nextRound.append(conflict.mark)
    return true
  }
}
