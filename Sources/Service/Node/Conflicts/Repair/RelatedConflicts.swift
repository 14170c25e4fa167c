import ByteCoding
import Database
import JSON

/// The replaced writes around the conflicts that are to be repaired, also those that were not selected or have ended.
///
/// The advice on a conflict depends on other conflicts of its record, and a selection must not hide those.
struct RelatedConflicts {
  /// What became of a part of a record that a later lost call of a program had computed anew.
  enum Successor {
    /// The repair of the call has held, or can still bring the result back.
    case returns
    /// Nothing brings the result of the call back.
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
  /// For each record, the last winner of an open conflict.
  private var lastOpenWinners: [[UInt8]: ConflictMark.Write] = [:]

  init(_ known: [ConflictMark], around chosen: [ConflictMark], _ finder: ConflictFinder) throws {
    self.finder = finder
    let replaced = Set(known + chosen).filter { $0.kind == .replaced }
    losses = Dictionary(grouping: replaced, by: Loss.init).mapValues { Set($0) }
    guard let firstRefused = chosen.filter({ $0.kind == .refused }).map(\.deciding).min() else { return }
    for mark in replaced.sorted(by: { $0.rank < $1.rank }) where mark.deciding > firstRefused {
      guard let conflict = try finder.conflict(at: mark), conflict.state == .open else { continue }
      if case .replaced(let record, _, _) = conflict.cause { lastOpenWinners[record.target] = mark.deciding }
    }
  }

  /// The marks, and those of all other writes that have lost the same records to the same winners.
  func withCompanions(_ marks: [ConflictMark]) -> [ConflictMark] {
    Set(marks).union(Set(marks.map(Loss.init)).flatMap { losses[$0] ?? [] }).sorted { $0.rank < $1.rank }
  }

  /// Whether a record awaits the repair of a write that was replaced after a conflict.
  func awaitsRepair(_ target: [UInt8], after mark: ConflictMark) -> Bool {
    lastOpenWinners[target].map { $0 > mark.deciding } ?? false
  }

  /// - Parameter present: the record as it is before the repairs of the later writes.
  func successor(of mark: ConflictMark, at path: FieldPath, present: JSON) throws -> Successor {
    let later = (losses[Loss(mark)] ?? []).filter { $0.loser > mark.loser }.sorted { $0.rank < $1.rank }
    for other in later {
      guard let conflict = try finder.conflict(at: other), case .replaced(_, let loser, let winner) = conflict.cause,
        !Set(loser.assigned).covers(path)
      else { return .unknown }
      guard loser.write.isProgram, Set(loser.changed).covers(path) else { continue }
      if conflict.state == .repaired { return .returns }
      // Only the last call gets a request.
      if Set(other.superseded).covers(path) { continue }
      let value = present.member(at: path)
      let isRestorable = conflict.state == .open && value == winner.after.member(at: path)
      return isRestorable || value == loser.after.member(at: path) ? .returns : .staysLost
    }
    return .unknown
  }
}
