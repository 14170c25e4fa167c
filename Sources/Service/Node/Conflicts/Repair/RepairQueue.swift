import ByteCoding
import Database

/// The order in which conflicts get their requests.
///
/// A lost sum that does not fit its record may fit after other repairs, as a sale does after a lost delivery. Such a conflict
/// is tried again in another round, so that a second run finds nothing more to bring back. If its write also sets fields, the
/// other replaced writes to those fields keep their places behind that conflict, unless they change a field of the sum.
struct RepairQueue {
  /// The fields of a record that the waiting conflicts change.
  private struct AwaitedFields {
    var summed: Set<ExactText> = []
    var others: Set<ExactText> = []
  }

  private var round: ArraySlice<ConflictMark>
  private var nextRound: [ConflictMark] = []
  /// The conflicts whose sums have not fitted in this round.
  private var misfits: Set<ConflictID> = []
  private var awaitedFields: [[UInt8]: AwaitedFields] = [:]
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
    guard case .replaced(let record, let loser, _) = conflict.cause, let awaited = awaitedFields[record.target] else {
      return false
    }
    let fields = Set(loser.changed.compactMap(\.first))
    guard !fields.isDisjoint(with: awaited.others), fields.isDisjoint(with: awaited.summed) else { return false }
    awaitedFields[record.target]?.others.formUnion(fields)
    nextRound.append(conflict.mark)
    return true
  }

  /// Takes the advice on the conflict from ``next()``, and returns whether that conflict will come again.
  mutating func postpones(_ conflict: Conflict, after advice: RepairAdvice) -> Bool {
    if case .request = advice, !misfits.isEmpty { hasProgressed = true }
    guard case .replaced(let record, let loser, _) = conflict.cause else { return false }
    switch advice {
    case .left(.doesNotFit) where !hopeless.contains(conflict.mark.id):
      misfits.insert(conflict.mark.id)
      let summed = Set((loser.change?.summedFields ?? []).map { ExactText($0) })
      var awaited = awaitedFields[record.target] ?? AwaitedFields()
      awaited.summed.formUnion(summed)
      awaited.others.formUnion(Set(loser.changed.compactMap(\.first)).subtracting(summed))
      awaitedFields[record.target] = awaited
    // The repair of the misfit may restore the values that this conflict expects.
    case .left(.laterWork) where awaitedFields[record.target] != nil: break
    default: return false
    }
    nextRound.append(conflict.mark)
    return true
  }
}
