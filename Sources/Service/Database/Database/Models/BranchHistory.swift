import ByteCoding
package import Definitions
import Hyperbee
package import Hypercore
import IndexEncoder

extension VersionTable {
  /// How many blocks before the creation of a branch are searched for its deletion. The view has no index of deletions.
  private static let deletionLookBackCount: UInt64 = 20_000

  /// The version that a branch named before its present one, from the earlier states of the view.
  ///
  /// * The commits of an upload in parts count as one, since the versions in between lack some of its files.
  /// * Clients of the hub cannot move a branch, so a deletion that is soon followed by a creation counts as a move.
  /// * The search follows the model through renamings and through the trash.
  ///
  /// - Returns: nil if the branch has named no other version, or if a compaction has given up that state.
  package func formerVersion(ofBranch branch: String, of name: String, cut: Cut) throws -> VersionID? {
    guard var (sequence, id) = try lastMove(of: branch, name) else { return nil }
    var name = name
    while !cut.lacks(stateAt: sequence) {
      let before = VersionTable(bee.at(sequence))
      if let older = try before.lastMove(of: branch, name) {
        guard try older.id == id || before.isFurtherPart(id, after: older.id, name) else { return older.id }
        (sequence, id) = older
      } else if let formerName = try nameLeft(at: sequence, by: branch, id) {
        name = formerName
      } else if let deletion = try deletion(of: branch, name, before: sequence, cut) {
        (sequence, name) = deletion
      } else {
        return nil
      }
    }
    return nil
  }

  /// The block that has last written a branch, and the branch's version.
  private func lastMove(of branch: String, _ name: String) throws -> (sequence: UInt64, id: VersionID)? {
    guard let entry = try bee.get(Self.key(name, .ref(branch))), let ref = entry.value.flatMap({ Ref(branch, $0) })
    else { return nil }
    return (entry.sequence, ref.id)
  }

  /// Whether a move to the version `id` from this state is a commit that continues the upload of `parent`. A promotion
  /// moves a branch to a version that is finished already.
  private func isFurtherPart(_ id: VersionID, after parent: VersionID, _ name: String) throws -> Bool {
    try standing(name, id)?.isFinished != true && outline(of: id, name).continues(outline(of: parent, name))
  }

  /// The former name of a model, if a block writes its branch under a new name.
  private func nameLeft(at sequence: UInt64, by branch: String, _ id: VersionID) throws -> String? {
    guard let name = try nameLeft(at: sequence, by: .ref(branch)),
      try VersionTable(bee.at(sequence)).ref(name, branch)?.id == id
    else { return nil }
    return name
  }

  /// A renaming writes each note under the new name, and deletes the old note in the next block. Returns the old name.
  private func nameLeft(at sequence: UInt64, by subject: Subject) throws -> String? {
    guard sequence + 1 < bee.version, case let next = try bee.get(sequence: sequence + 1), next.value == nil,
      next.key.starts(with: Self.range.gt ?? []), let note = Self.subject(of: next.key), note.subject == subject
    else { return nil }
    return note.name
  }

  /// The block that has deleted a model's branch shortly before `end`, and the model's name at that time. The search
  /// stops at the model's first version, since earlier blocks with the same name are about another model.
  private func deletion(
    of branch: String, _ name: String, before end: UInt64, _ cut: Cut
  ) throws -> (sequence: UInt64, name: String)? {
    let first = min(end, max(2, cut.state + 1, end - min(end, Self.deletionLookBackCount)))
    var name = name
    for sequence in (first..<end).reversed() {
      let entry = try bee.get(sequence: sequence)
      guard entry.key.starts(with: Self.range.gt ?? []), let note = Self.subject(of: entry.key),
        note.name.isExactly(name)
      else { continue }
      if note.subject == .ref(branch) { return try hasLeft(branch, at: sequence) ? nil : (sequence, name) }
      guard case .version = note.subject, try !VersionTable(bee.at(sequence)).has(name) else { continue }
      guard let formerName = try nameLeft(at: sequence, by: note.subject) else { return nil }
      name = formerName
    }
    return nil
  }

  /// Whether a block deletes the note of a branch because the branch has left the name with its model.
  private func hasLeft(_ branch: String, at found: UInt64) throws -> Bool {
    let key = try bee.get(sequence: found).key
    let written = try bee.get(sequence: found - 1)
    guard written.key.starts(with: Self.range.gt ?? []), Self.subject(of: written.key)?.subject == .ref(branch),
      written.key != key, let id = written.value.flatMap({ Ref(branch, $0) })?.id
    else { return false }
    return try nameLeft(at: found - 1, by: branch, id) != nil
  }
}
