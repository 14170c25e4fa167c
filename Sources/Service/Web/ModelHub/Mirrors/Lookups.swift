import Corestore
import HubProtocol
import Models
import Pipelines
import Registry
import RegistryNode
import Synchronization
import Upstream

/// A branch, tag or commit id of a model at the upstream.
struct NamedRevision: Hashable { let name, revision: String }

/// Asks the upstream which commit a revision names, and remembers the answers.
final class Lookups: Sendable {
  struct Answer {
    let commit: VersionID
    /// How long the answer holds while the mirror's branch is still at an earlier commit; see ``BranchUpdates``.
    var aheadMilliseconds: UInt64?
  }

  /// One request to the upstream, shared by all waiting clients. It continues after they have given up.
  final class Lookup: Sendable {
    enum Stage {
      case asking
      case listing(ListDownload)
      case done(time: UInt64, Result<Answer, HubError>)

      var result: Result<Answer, HubError>? { if case .done(_, let result) = self { result } else { nil } }
    }

    let start = SystemClock.milliseconds()
    let stage = Monitor(Stage.asking)
  }

  private static let (queuedCount, rememberedCount) = (10_000, 20_000)

  private let readerPool: StoreReaderPool
  private let writer: MirrorWriter
  private let updates: BranchUpdates
  private let queue = WorkQueue(width: 64)
  private let lookups = Mutex([NamedRevision: Lookup]())
  /// By commit, since a client that has asked for a branch goes on with its id.
  private let downloads = Mutex([NamedRevision: ListDownload]())

  init(_ readerPool: StoreReaderPool, _ writer: MirrorWriter, _ updates: BranchUpdates) {
    (self.readerPool, self.writer, self.updates) = (readerPool, writer, updates)
  }

  subscript(key: NamedRevision) -> Lookup? { lookups.withLock { $0[key] } }

  /// Starts a lookup, or joins one that another request has just started; nil if too many are queued.
  func start(_ key: NamedRevision, _ upstream: UpstreamSettings, replacing last: Lookup?) throws -> Lookup? {
    try lookups.withLock { lookups in
      if let other = lookups[key], other !== last { return other }
      guard queue.waitingCount < Self.queuedCount else { return nil }
      if lookups.count >= Self.rememberedCount { lookups = [:] }
      let lookup = Lookup()
      try queue.add { [self] in
        let result = Result { try run(lookup, key, upstream) }.mapError { error in
          let problem = readerPool.problem(error)
          if case UpstreamFailure.misconfigured = error {
            readerPool.settings.warn(problem.text)
            UpstreamNote.stale.leave(problem.text, in: readerPool.settings.directory)
          }
          return problem
        }
        lookup.stage.change { $0 = .done(time: SystemClock.milliseconds(), result) }
      }
      lookups[key] = lookup
      return lookup
    }
  }

  private func run(_ lookup: Lookup, _ key: NamedRevision, _ upstream: UpstreamSettings) throws -> Answer {
    let information = try upstream.hub.information(key.name, key.revision, .brief)
    UpstreamNote.stale.leave(nil, in: readerPool.settings.directory)
    try upstream.check(key.name, isRestricted: information.isRestricted)
    let snapshot =
      try writer.commit(key.name, information.commit)?.snapshot
      ?? list(key.name, information, upstream.hub, for: lookup)
    if information.contradicts(snapshot) {
      readerPool.settings.warn(
        "the upstream now lists different files for the commit \(key.name)@\(snapshot.commit), "
          + "although a commit should never change; the mirror keeps the original list")
    }
    if let span = try updates.delay(key, movingTo: snapshot) {
      return Answer(commit: snapshot.commit, aheadMilliseconds: span)
    }
    let isKept = try readerPool.now { registry in
      let id = try registry.notes.ref(key.name, Mirror.branch(of: snapshot.commit))?.id
      return try id != nil && (!snapshot.isBranch(key.revision) || registry.notes.ref(key.name, key.revision)?.id == id)
    }
    if !isKept { writer.add(key.name, snapshot, as: key.revision) }
    return Answer(commit: snapshot.commit)
  }

  private func list(
    _ name: String, _ information: Upstream.Information, _ hub: Upstream, for lookup: Lookup
  ) throws -> HubSnapshot {
    let key = NamedRevision(name: name, revision: "\(information.commit)")
    let own = ListDownload(information, startTime: lookup.start)
    let download = downloads.withLock { downloads in
      downloads[key] = downloads[key] ?? own
      return downloads[key] ?? own
    }
    lookup.stage.change { $0 = .listing(download) }
    guard download === own else { return try download.wait() }
    let result = Result { try hub.snapshot(name, information, .patient) }
    switch result {
    case .success(let snapshot): writer.add(name, snapshot, as: key.revision)
    // Its clients may have had early answers, so that none waits for this error.
    case .failure(let error): readerPool.settings.warn("cannot mirror \(name): \(readerPool.problem(error).text)")
    }
    downloads.withLock { $0[key] = nil }
    download.end(result)
    return try result.get()
  }
}
