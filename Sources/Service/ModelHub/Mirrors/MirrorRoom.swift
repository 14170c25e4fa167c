import ByteCoding
import Models
import Registry
import RegistryNode

/// Keeps what readers have made nodes fetch within a limit: the commits that have longest had no new file go first.
struct MirrorRoom {
  private struct Commit {
    let name: String
    let refs: [ModelNotes.Ref]
    let time: UInt64
    let sizes: [Fixed32: UInt64]
    let isNewest: Bool

    var isTagged: Bool { refs.contains(where: \.isTag) }
  }

  private(set) var taggedByteCounts: [String: UInt64] = [:]
  private var surplus: [String: [ModelNotes.Ref]] = [:]

  init(_ registry: SignedRegistry, limit: UInt64, newest: (name: String, commit: VersionID)) throws {
    var (commits, last) = ([Commit](), String?.none)
    while let name = try registry.notes.name(after: last) {
      last = name
      // One that was renamed cannot be fetched again.
      guard try registry.wasFetched(as: name, keptAt: name) == true else { continue }
      let versions = try Dictionary(grouping: registry.notes.refs(of: name), by: \.id).map {
        ($0.value, try registry.version(name, $0.key))
      }
      // A tag stays at a version that a fuller one has replaced.
      for same in Dictionary(grouping: versions, by: { Mirror.commit(of: $0.1) }).values
      where same.allSatisfy({ $0.1.author == Mirror.author }) {
        let refs = same.flatMap(\.0)
        commits.append(
          Commit(
            name: name, refs: refs, time: same.map(\.1.time).max() ?? 0,
            sizes: Dictionary(same.flatMap(\.1.files).map { ($0.hash, min($0.byteCount, 1 << 50)) }) { first, _ in first
            },
            isNewest: name == newest.name && refs.contains { $0.name == Mirror.branch(of: newest.commit) }))
      }
    }
    func rank(_ commit: Commit) -> UInt64 { commit.isTagged ? .max : commit.isNewest ? .max - 1 : commit.time }
    var (counted, sum) = (Set<Fixed32>(), UInt64(0))
    for commit in commits.sorted(by: { rank($0) > rank($1) }) {
      let size = commit.sizes.filter { counted.insert($0.key).inserted }.values.reduce(0, +)
      sum = min(sum + size, 1 << 62)
      if commit.isTagged {
        taggedByteCounts[commit.name, default: 0] += size
      } else if sum > limit, !commit.isNewest {
        surplus[commit.name, default: []] += commit.refs
      }
    }
  }

  func drop(_ access: RegistryAccess, warn: (String) -> Void) throws {
    for (name, refs) in surplus {
      let all = try access.read().notes.refs(of: name)
      // The branch `main` goes only with its model.
      let main = all.first { $0.name == ModelOperation.main }?.id
      let going = Set(all) == Set(refs) ? refs : refs.filter { $0.id != main }
      guard !going.isEmpty else { continue }
      if going.count == all.count {
        try access.deleteModel(name)
        let notes = try access.read().notes
        try access.empty(notes.trash(of: name).prefix(1).filter { try Set(notes.refs(of: $0.place)) == Set(refs) })
      } else {
        guard
          try access.carryOut(.moveRefs(name: name, going.map { .init($0.name, from: $0.id, to: nil) }), "the deletion")
        else { continue }
        _ = try access.prune(name, Array(Set(going.map(\.id))))
      }
      for commit in going.compactMap({ Mirror.commit(ofBranch: $0.name) }) {
        warn("\(name)@\(commit.short) is dropped, to stay within --upstream-keep")
      }
    }
  }
}
