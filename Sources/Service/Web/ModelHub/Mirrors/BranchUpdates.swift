import Basics
import ByteCoding
import HubProtocol
import Models
import Pipelines
import Registry
import RegistryNode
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
  private static let (parallelCount, attemptCount) = (8, 10)

  private let readerPool: StoreReaderPool
  private let kept: KeptCommits
  private let writer: MirrorWriter
  private let fetches: Fetches
  private let queue = WorkQueue(width: 4)
  private let updates = Monitor([NamedRevision: Update]())

  init(_ readerPool: StoreReaderPool, _ kept: KeptCommits, _ writer: MirrorWriter, _ fetches: Fetches) {
    (self.readerPool, self.kept, self.writer, self.fetches) = (readerPool, kept, writer, fetches)
  }

  /// Whether a branch can move now. If not, this starts an update that will move it.
  ///
  /// - Throws: if the missing files cannot be reached, so that clients are better off with the present commit.
  func isReady(_ branch: NamedRevision, toMoveTo new: HubSnapshot) throws -> Bool {
    guard new.isBranch(branch.revision), let old = try commit(of: branch), old.snapshot.commit != new.commit,
      let largest = try missing(in: new, after: old).first
    else {
      updates.change { $0[branch] = nil }
      return true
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
    return false
  }

  /// Nil unless the branch follows the upstream.
  private func commit(of branch: NamedRevision) throws -> Mirrored? {
    if let pending = writer.snapshot(branch.name, branch.revision) { return try kept.commit(branch.name, pending) }
    let listing = try readerPool.now { registry in
      try registry.notes.ref(branch.name, branch.revision).map { try readerPool.listing(branch.name, $0.id, registry) }
    }
    return try listing.flatMap { $0.version.author == Mirror.author ? try kept.commit(branch.name, of: $0) : nil }
  }

  /// The largest comes first.
  private func missing(in new: HubSnapshot, after old: Mirrored) throws -> [FileList.File] {
    // Files move from the writer to a version, so the version is read second.
    let pending = writer.files(of: old.name)
    let signed = try kept.commit(old.name, old.snapshot).kept?.files.map(\.path) ?? []
    let paths = Set(exactly: signed + pending[old.snapshot.commit, default: []].map(\.path))
    let tags = Set(pending.values.joined().map(\.tag))
    let wanted = new.successors(of: paths, in: old.snapshot).filter { !tags.contains($0.tag) }
    let stored = try kept.duplicates(of: wanted, in: old.name)
    return wanted.filter { stored[$0] == nil }.sorted { $0.byteCount > $1.byteCount }
  }

  private func run(_ branch: NamedRevision, from start: VersionID, to new: HubSnapshot) {
    let own = Update(target: new.commit)
    var next: Update?
    defer { updates.change { if $0[branch] == own { $0[branch] = next } } }
    for attempt in 1...Self.attemptCount {
      do { return try update(branch, from: start, to: new) } catch {
        let text =
          "\(HubName.id(of: branch.name))@\(branch.revision) stays at \(start.short) for outages, since files of "
          + "\(new.commit.short) are missing: \(readerPool.problem(error).text)"
        let isOutage = (error as? UpstreamFailure)?.isOutage == true
        if attempt == 1 || !isOutage { readerPool.settings.warn(text) }
        guard isOutage else { return next = Update(target: new.commit, retryTime: Retry.now + Self.pause.afterRefusal) }
        _ = updates.wait(milliseconds: Self.pause.afterOutage) { $0[branch] != own }
      }
    }
  }

  /// Stops if the branch has moved meanwhile, here or at the upstream.
  private func update(_ branch: NamedRevision, from start: VersionID, to new: HubSnapshot) throws {
    var fetched: Set<FileList.File> = []
    while updates.wait()[branch]?.target == new.commit, let old = try commit(of: branch), old.snapshot.commit == start {
      let batch = try missing(in: new, after: old).prefix(Self.parallelCount)
      guard !batch.isEmpty else { return writer.add(branch.name, new, as: branch.revision) }
      if let lost = batch.first(where: { !fetched.insert($0).inserted }) {
        throw HubError(507, "\(lost.path) was fetched, but could not be kept")
      }
      let commit = try kept.commit(branch.name, new)
      for fetch in try batch.map({ try fetches.prefetch($0, in: commit) }) { try fetch.awaitEnd() }
    }
  }
}
