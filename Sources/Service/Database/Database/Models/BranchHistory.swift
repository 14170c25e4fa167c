import ByteCoding
package import Definitions
import Hyperbee
package import Hypercore

extension VersionTable {
  /// How many blocks before the creation of a branch are searched for its deletion. The view has no index of deletions.
  private static let deletionLookBackCount: UInt64 = 20_000

  /// The version that a branch named before its present one, from the earlier states of the view.
  ///
  /// Clients of the hub cannot move a branch, so a deletion that is soon followed by a creation counts as a move.
  ///
  /// - Returns: nil if the branch has named no other version, or if a compaction has given up that state.
  package func formerVersion(ofBranch branch: String, of name: String, cut: Cut) throws -> VersionID? {
    let key = Self.key(name, .ref(branch))
    guard let newest = try bee.get(key) else { return nil }
    var sequence = newest.sequence
    while !cut.lacks(stateAt: sequence) {
      if let older = try bee.at(sequence).get(key) {
        guard let ref = older.value.flatMap({ Ref(branch, $0) }) else { return nil }
        if ref.id != newest.value.flatMap({ Ref(branch, $0) })?.id { return ref.id }
        sequence = older.sequence
      } else {
        let first = max(1, cut.start, sequence - min(sequence, Self.deletionLookBackCount))
        let earlier = (min(first, sequence)..<sequence).reversed()
        guard let deletion = try earlier.first(where: { try bee.get(sequence: $0).key == key }) else { return nil }
        sequence = deletion
      }
    }
    return nil
  }
}
