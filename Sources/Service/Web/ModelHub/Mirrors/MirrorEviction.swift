import ByteCoding
import Models
import Registry
import RegistryNode

/// Keeps on-demand mirrors within their size limit by evicting the least recently used commits. A commit that the
/// upstream no longer serves is never evicted.
struct MirrorEviction {
  private struct Commit {
    let name: String
    let id: VersionID?
    let refs: [VersionTable.Ref]
    let time: UInt64
    let sizes: [Fixed32: UInt64]
    let isNewest: Bool

    var isTagged: Bool { refs.contains { $0.isTag || Mirror.isHold($0.name) } }
    var isMain: Bool { refs.contains { $0.name == ModelOperation.main } }
  }

  var taggedByteCounts: [String: UInt64] {
    Dictionary(grouping: commits.filter(\.isTagged), by: \.name).mapValues { byteCount($0) }
  }
  /// The models spared because the upstream has lost their commits, and whether that leaves the limit exceeded.
  private(set) var (lostNames, isFull) = (Set<String>(), false)
  /// Whether any commit was spared because the upstream has lost it, or did not answer.
  private(set) var isBlocked = false
  private var commits: [Commit] = []
  private var surplus: [String: [VersionTable.Ref]] = [:]

  init(_ registry: SignedRegistry, newest: (name: String, commit: VersionID)?) throws {
    var last: String?
    while let name = try registry.notes.name(after: last) {
      last = name
      // A renamed mirror cannot be fetched again, so it is never evicted.
      guard try registry.wasFetched(as: name, keptAt: name) == true else { continue }
      let versions = try Dictionary(grouping: registry.notes.refs(of: name), by: \.id).map {
        ($0.value, try registry.version(name, $0.key))
      }
      // A commit can have several versions, because a tag stays on a version that one with more files has replaced.
      for (id, same) in Dictionary(grouping: versions, by: { Mirror.commit(of: $0.1) })
      where same.allSatisfy({ $0.1.author == Mirror.author }) {
        let refs = same.flatMap(\.0)
        commits.append(
          Commit(
            name: name, id: id, refs: refs, time: same.map(\.1.time).max() ?? 0,
            sizes: Dictionary(same.flatMap(\.1.files).map { ($0.hash, min($0.byteCount, 1 << 50)) }) { first, _ in first
            },
            isNewest: name == newest?.name && refs.contains { Mirror.commit(ofBranch: $0.name) == newest?.commit }))
      }
    }
  }

  private func byteCount(_ commits: [Commit], and more: [Fixed32: UInt64] = [:]) -> UInt64 {
    commits.reduce(into: more) { $0.merge($1.sizes) { $1 } }.values.reduce(0) { min($0 + $1, 1 << 62) }
  }

  /// Chooses the commits to evict.
  ///
  /// - Parameters:
  ///   - incoming: the sizes of files that the newest commit is about to get.
  ///   - uses: returns the last use of each commit. Called only if the limit is exceeded.
  ///   - isLost: whether the upstream no longer serves a commit; nil if unknown, which spares the commit for now.
  mutating func plan(
    limit: UInt64, incoming: [Fixed32: UInt64] = [:], uses: () throws -> [VersionID: UInt64],
    isLost: (String, VersionID) -> Bool?
  ) rethrows {
    var total = byteCount(commits, and: incoming)
    guard total > limit, case let times = try uses() else { return }
    var holders = Dictionary((commits.flatMap(\.sizes.keys) + incoming.keys).map { ($0, 1) }, uniquingKeysWith: +)
    func lastUse(_ commit: Commit) -> UInt64 { max(commit.time, commit.id.flatMap { times[$0] } ?? 0) }
    // The commit of `main` is evicted only after all other commits of its model.
    var staying = Dictionary(commits.map { ($0.name, 1) }, uniquingKeysWith: +)
    let latest = Dictionary(commits.map { ($0.name, lastUse($0)) }, uniquingKeysWith: max)
    func rank(_ commit: Commit) -> (UInt64, Int) {
      commit.isMain ? (latest[commit.name] ?? 0, 1) : (lastUse(commit), 0)
    }
    for commit in commits.sorted(by: { rank($0) < rank($1) }) where total > limit {
      guard !commit.isTagged, !commit.isNewest, !commit.isMain || staying[commit.name] == 1 else { continue }
      let isGone = commit.id.map { isLost(commit.name, $0) } ?? true
      if isGone != false { isBlocked = true }
      guard isGone != true else {
        lostNames.insert(commit.name)
        continue
      }
      if isGone == false { surplus[commit.name, default: []] += commit.refs }
      staying[commit.name, default: 0] -= 1
      for (hash, size) in commit.sizes {
        holders[hash, default: 0] -= 1
        if holders[hash] == 0 { total -= min(total, size) }
      }
    }
    isFull = total > limit && !lostNames.isEmpty
  }

  func drop(_ access: RegistryAccess, warn: (String) -> Void) throws {
    for (name, refs) in surplus {
      let all = try access.read().notes.refs(of: name)
      // The branch `main` is deleted only with its whole model.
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
        _ = try access.prune(name, Array(Set(going.map(\.id))), usesTrash: false)
      }
      for commit in going.compactMap({ Mirror.commit(ofBranch: $0.name) }) {
        warn("evicted the mirrored commit \(name)@\(commit.short), to stay within --upstream-keep")
      }
    }
  }
}
