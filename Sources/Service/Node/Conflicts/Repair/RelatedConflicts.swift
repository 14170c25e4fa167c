import ByteCoding
import Database
import JSON

/// The replaced writes around the conflicts that are to be repaired, also those that were not selected or have ended.
///
/// The advice on a conflict depends on other conflicts of its record, and a selection must not hide those.
struct RelatedConflicts {
  /// What became of a part of a record that a later lost call of a program had computed anew.
  enum Successor {
    /// The repair of the call has brought that part back, or can still do so.
    case returns
    /// Nothing brings that part of the result back.
    case staysLost
    /// The call is not known, or another write had set that part.
    case unknown
  }

  private struct Loss: Hashable {
    let winner: ConflictMark.Write?
    let record: Int

    init(_ mark: ConflictMark) { (winner, record) = (mark.winner, mark.record) }
  }

  private let finder: ConflictFinder
  private let losses: [Loss: Set<ConflictMark>]

  init(_ known: [ConflictMark], around chosen: [ConflictMark], _ finder: ConflictFinder) {
    self.finder = finder
    let replaced = Set(known + chosen).filter { $0.kind == .replaced }
    losses = Dictionary(grouping: replaced, by: Loss.init).mapValues { Set($0) }
  }

  /// The marks, and those of all other writes that have lost the same records to the same winners.
  func withCompanions(_ marks: [ConflictMark]) -> [ConflictMark] {
    Set(marks).union(Set(marks.map(Loss.init)).flatMap { losses[$0] ?? [] }).sorted { $0.rank < $1.rank }
  }

  /// - Parameter present: the record as it is before the repairs of the later writes.
  func successor(of mark: ConflictMark, at path: FieldPath, present: JSON, _ work: LaterWork) throws -> Successor {
    let later = (losses[Loss(mark)] ?? []).filter { $0.loser > mark.loser }.sorted { $0.rank < $1.rank }
    for other in later {
      guard let conflict = try finder.conflict(at: other), case .replaced(let record, let loser, _) = conflict.cause,
        !Set(loser.assigned).covers(path)
      else { return .unknown }
      guard loser.write.isProgram, Set(loser.changed).covers(path) else { continue }
      // Only the last call gets a request.
      if Set(other.superseded).covers(path) { continue }
      // A repair that has held may have spared this part.
      let outcome = work.record(afterRepairOfCall: other.id) ?? present
      if outcome.member(at: path) == loser.after.member(at: path) { return .returns }
      let isRestorable = conflict.state == .open && work.isAsLeft(by: other.deciding, at: path, of: record.target)
      return isRestorable ? .returns : .staysLost
    }
    return .unknown
  }
}
