/// The order in which conflicts get their requests.
///
/// A lost sum that does not fit its record may fit after other repairs, as a sale does after a lost delivery. Such a conflict
/// is tried again after all others, so that a second run finds nothing more to bring back.
struct RepairQueue {
  private var round: ArraySlice<ConflictMark>
  private var postponed: [ConflictMark] = []
  /// Whether a request has followed the first postponed conflict of this round.
  private var hasProgressed = false
  private var isLastRound = false

  /// - Parameter marks: sorted by their rank.
  init(_ marks: [ConflictMark]) {
    // A winner may have lost in turn. Its repair comes first, since an earlier repair expects the values of that winner.
    let replaced = marks.filter { $0.kind == .replaced }.sorted { $0.deciding > $1.deciding }
    // A refused write that holds now would count as later work for a replaced one, so the refused writes come last.
    round = (replaced + marks.filter { $0.kind == .refused })[...]
  }

  var isEmpty: Bool { round.isEmpty && postponed.isEmpty }

  mutating func next() -> ConflictMark? {
    if round.isEmpty {
      round = postponed[...]
      postponed = []
      isLastRound = !hasProgressed
      hasProgressed = false
    }
    return round.popFirst()
  }

  /// Takes the advice on the conflict from ``next()``, and returns whether that conflict will come again.
  mutating func postpones(_ mark: ConflictMark, after advice: RepairAdvice) -> Bool {
    if case .request = advice, !postponed.isEmpty { hasProgressed = true }
    guard case .left(.doesNotFit) = advice, !isLastRound else { return false }
    postponed.append(mark)
    return true
  }
}
