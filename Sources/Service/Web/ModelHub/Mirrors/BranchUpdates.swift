import Basics
import ByteCoding
import HubProtocol
import Models
import Pipelines
import Registry
import RegistryNode
import Synchronization
import Upstream

/// Moves a mirror's branch only after fetching the new forms of the files that it had. So what has loaded from the
/// branch still loads in an outage, at every node and after a restart.
final class BranchUpdates: Sendable {
  private struct Update: Equatable {
    let target: VersionID
    /// After a failure that is not temporary: when to try again.
    var retryTime: UInt64?
  }

  private static let pause = (
    afterOutage: TimeScale.scaled(UInt64(60_000)), afterRefusal: TimeScale.scaled(UInt64(3_600_000))
  )
  private static let (parallelCount, attemptCount, rememberedCount) = (4, 10, 20_000)

  private let readerPool: StoreReaderPool
  private let kept: KeptCommits
  private let writer: MirrorWriter
  private let fetches: Fetches
  private let queue = WorkQueue(width: 8)
  private let updates = Monitor([NamedRevision: Update]())
  /// The last commits at which this node has seen each branch.
  private let history = Mutex([NamedRevision: [VersionID]]())

  init(_ readerPool: StoreReaderPool, _ kept: KeptCommits, _ writer: MirrorWriter, _ fetches: Fetches) {
    (self.readerPool, self.kept, self.writer, self.fetches) = (readerPool, kept, writer, fetches)
    writer.observe { [self] name, id in try? catchUp(name, with: id) }
  }

  /// Starts an update that will move a branch, unless it can move now.
  ///
  /// - Returns: nil if it can; otherwise, how long clients may get the new commit before the upstream is checked again.
  /// - Throws: if the missing files cannot be reached, so that clients are better off with the present commit.
  func delay(_ branch: NamedRevision, movingTo new: HubSnapshot) throws -> UInt64? {
    guard new.isBranch(branch.revision), case let old = try commit(of: branch) else { return nil }
    history.withLock { history in
      if history.count >= Self.rememberedCount { history = [:] }
      let seen = [old?.snapshot.commit, new.commit].compactMap(\.self)
      history[branch] = history[branch, default: []].filter { !seen.contains($0) }.suffix(4) + seen
    }
    guard let old, old.snapshot.commit != new.commit,
      let largest = try missing(successors(in: new, after: old), of: old.name).first
    else {
      updates.change { if $0[branch]?.target != new.commit { $0[branch] = nil } }
      return nil
    }
    let isActive = try updates.change { updates in
      if let update = updates[branch], update.target == new.commit, Retry.now < update.retryTime ?? .max {
        return update.retryTime == nil
      }
      try queue.add { [self, start = old.snapshot.commit] in run(branch, from: start, to: new) }
      updates[branch] = Update(target: new.commit)
      return true
    }
    // Large files come from another host than the answer that the branch has moved.
    if isActive { try (try? fetches.prefetch(largest, in: kept.commit(branch.name, new)))?.checkUpstream() }
    return isActive ? 1_000 : Self.pause.afterOutage
  }

  /// Nil unless the branch follows the upstream.
  private func commit(of branch: NamedRevision) throws -> Mirrored? {
    guard try !readerPool.now({ try $0.notes.isHeld(branch.name, branch.revision) }) else { return nil }
    if let pending = writer.snapshot(branch.name, branch.revision) { return try kept.commit(branch.name, pending) }
    let listing = try readerPool.now { registry in
      try registry.notes.ref(branch.name, branch.revision).map { try readerPool.listing(branch.name, $0.id, registry) }
    }
    return try listing.flatMap { $0.version.author == Mirror.author ? try kept.commit(branch.name, of: $0) : nil }
  }

  private func successors(in new: HubSnapshot, after old: Mirrored) throws -> [FileList.File] {
    // Files move from a fetch to the writer, and then to a version, so they are looked for in this order.
    let running = fetches.runningTags(of: old.name)
    var paths = running.isEmpty ? [] : old.snapshot.list.files.filter { running.contains($0.tag) }.map(\.path)
    paths += writer.files(of: old.name)[old.snapshot.commit, default: []].map(\.path)
    for (commit, id) in try readerPool.now({ try $0.notes.commits(of: old.name) }) where commit != new.commit {
      // Authors may delete their weights in one commit, and upload them again in the next.
      let signed = try readerPool.now { try $0.notes.version(old.name, id) }?.files.map(\.path) ?? []
      paths += signed.filter { commit == old.snapshot.commit || old.snapshot[$0] == nil }
    }
    return new.successors(of: Set(exactly: paths), in: old.snapshot)
  }

  /// The largest comes first.
  private func missing(_ files: [FileList.File], of name: String) throws -> [FileList.File] {
    let pending = Set(writer.files(of: name).values.joined().map(\.tag))
    let stored = try kept.duplicates(of: files, in: name)
    return files.filter { stored[$0] == nil && !pending.contains($0.tag) }.sorted { $0.byteCount > $1.byteCount }
  }

  private func fetch(_ files: [FileList.File], of commit: Mirrored, while isWanted: () throws -> Bool) throws {
    for start in stride(from: 0, to: files.count, by: Self.parallelCount) {
      guard try isWanted() else { return }
      // Clients and other nodes fetch files, too.
      let batch = try missing(Array(files[start...].prefix(Self.parallelCount)), of: commit.name)
      for fetch in try batch.map({ try fetches.prefetch($0, in: commit) }) { try fetch.awaitEnd() }
    }
  }

  private func run(_ branch: NamedRevision, from start: VersionID, to new: HubSnapshot) {
    let own = Update(target: new.commit)
    var next: Update?
    defer { updates.change { if $0[branch] == own { $0[branch] = next } } }
    for attempt in 1...Self.attemptCount {
      do { return try update(branch, from: start, to: new) } catch {
        let text =
          "cannot update the mirror \(HubName.id(of: branch.name))@\(branch.revision) from commit "
          + "\(start.short) to \(new.commit.short), because files are missing. Whenever the upstream is down, "
          + "clients will get the old commit. Cause: \(readerPool.problem(error).text)"
        let isOutage = (error as? UpstreamFailure)?.isOutage == true
        if attempt == 1 || !isOutage { readerPool.settings.warn(text) }
        guard isOutage else { return next = Update(target: new.commit, retryTime: Retry.now + Self.pause.afterRefusal) }
        _ = updates.wait(milliseconds: Self.pause.afterOutage) { $0[branch] != own }
      }
    }
  }

  /// Stops if the branch has moved meanwhile, here or at the upstream.
  private func update(_ branch: NamedRevision, from start: VersionID, to new: HubSnapshot) throws {
    func source() throws -> Mirrored? {
      try commit(of: branch).flatMap {
        updates.wait()[branch]?.target == new.commit && $0.snapshot.commit == start ? $0 : nil
      }
    }
    var fetched: Set<FileList.File> = []
    while let old = try source(), case let files = try missing(successors(in: new, after: old), of: old.name),
      !files.isEmpty
    {
      guard files.allSatisfy({ fetched.insert($0).inserted }) else { throw Self.notKept }
      try fetch(files, of: kept.commit(old.name, new)) { try source() != nil }
    }
    if try source() != nil { writer.add(branch.name, new, as: branch.revision) }
    writer.awaitMove(of: branch, milliseconds: Self.pause.afterOutage)
    if try source() != nil { throw Self.notKept }
  }

  private static let notKept = HubError(507, "the files were fetched, but could not be stored")

  /// Gives branches the successors of files that reached a commit only after they had left it: from a
  /// download that was under way, or from a node that had not published them yet.
  private func catchUp(_ name: String, with id: VersionID) throws {
    for branch in history.withLock({ $0.filter { $0.key.name == name && $0.value.contains(id) }.keys }) {
      guard let old = try kept.commit(name, id), let new = try commit(of: branch), new.snapshot.time > old.snapshot.time
      else { continue }
      let present = Set(exactly: new.kept?.files.map(\.path) ?? [])
      let wanted = try successors(in: new.snapshot, after: old).filter { !present.contains($0.path) }
      for (file, content) in try kept.duplicates(of: wanted, in: name) { writer.add(file, content, to: new) }
      try queue.add { [self] in
        // `Fetches` logs a failure.
        try? fetch(missing(wanted, of: name), of: new) {
          try commit(of: branch)?.snapshot.commit == new.snapshot.commit
        }
      }
    }
  }
}
