import ByteCoding
import Definitions

/// What a deletion takes of a model, or of one version: what its node had seen, unless later work needs it.
struct Removal {
  let name: String
  /// Whether a branch or tag has named a version that the node had not seen there. The entry then stays, and so does `main`.
  let meetsLaterWork: Bool
  /// In the order of their keys.
  let subjects: [VersionTable.Subject]
  /// Whether any of it was ever published.
  let isWorthKeeping: Bool

  init(of name: String, version: VersionID? = nil, _ seen: AsSeen, in notes: VersionTable) throws {
    let sight = seen.sight(of: name)
    let (finished, unfinished, seenRefs) = (Set(sight.finished), Set(sight.unfinished), Set(sight.refs))
    let (versions, refs) = (
      try notes.standings(of: name, version), try notes.refs(of: name).filter { version ?? $0.id == $0.id }
    )
    let later = versions.filter { !finished.contains($0.id) && ($0.standing.isFinished || !unfinished.contains($0.id)) }
    var staying = Set(refs.filter { !seenRefs.contains(AsSeen.Ref($0.name, $0.id)) }.map(\.id))
    (self.name, meetsLaterWork) = (name, !staying.isEmpty || later.contains(where: \.standing.isFinished))
    staying.formUnion(later.map(\.id))
    if meetsLaterWork, let main = try notes.ref(name, ModelOperation.main) { staying.insert(main.id) }
    let going = versions.filter { !staying.contains($0.id) }
    subjects =
      going.map { .version($0.id) } + refs.filter { !staying.contains($0.id) }.map { .ref($0.name) }
      + going.map { .standing($0.id) }
    isWorthKeeping = going.contains(where: \.standing.isFinished)
  }
}
