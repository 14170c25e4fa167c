import Basics
import ByteCoding
import Corestore
import HTTP
import HubProtocol
import Models
import Pipelines
import Registry
import RegistryClient
import RegistryHTTP
import RegistryNode
import Synchronization
import Upstream

/// The commit that a client means.
enum Revision {
  case own(Listing)
  case mirrored(Mirrored)

  var list: FileList {
    switch self {
    case .own(let listing): listing.list
    case .mirrored(let mirrored): mirrored.snapshot.list
    }
  }
}

/// Finds the commit for a name and a revision: in the registry, or at the upstream (docs/internals/adr/0046).
final class Mirrors: Sendable {
  private struct Key: Hashable { let name, revision: String }

  /// One request to the upstream, shared by all waiting clients. It continues after they have given up.
  private final class Lookup: Sendable {
    let start = SystemClock.milliseconds()
    let answer = Monitor((time: UInt64, result: Result<VersionID, HubError>)?.none)
  }

  /// How long a client waits for the upstream with a stale answer at hand (`old`), and without one (`new`). Clients
  /// time out after ten seconds.
  private static let timeout = (old: TimeScale.scaled(UInt64(3_000)), new: TimeScale.scaled(UInt64(8_000)))
  /// How long "not found" is cached. Other failures are cached as long, but only if a stale answer can be served.
  private static let failureCacheMilliseconds = TimeScale.scaled(UInt64(60_000))
  private static let (runningCount, rememberedCount) = (64, 20_000)

  let kept: KeptCommits
  let fetches: Fetches
  private let readerPool: StoreReaderPool
  private let access: Access
  private let writer: MirrorWriter
  private let uses: UseReporter
  private let lookups = Mutex([Key: Lookup]())
  private let running = Atomic(0)

  init(_ readerPool: StoreReaderPool, _ uploads: Uploads, _ access: Access) {
    (self.readerPool, self.access, kept) = (readerPool, access, KeptCommits(readerPool))
    uses = UseReporter(readerPool)
    writer = MirrorWriter(readerPool, uploads, kept, uses)
    fetches = Fetches(readerPool, uploads, kept, writer, access)
    for note in [UpstreamNote.stale, .full] { note.leave(nil, in: readerPool.settings.directory) }
  }

  func finish(within milliseconds: UInt64) { writer.finish(within: milliseconds) }

  func revision(_ name: String, _ typed: String, for request: HubRequest) throws -> Revision {
    let found = try lookUp(name, typed, for: request)
    // For a name without an owner, the caller's own model takes precedence over a mirror.
    if case .mirrored = found, HubName.owner(of: name) == nil,
      try readerPool.now({ try $0.model(meantBy: name, owner: request.ownerOfToken, followsMoves: true) ?? name })
        != name
    {
      throw HubError.noModel(name)
    }
    if case .mirrored(let commit) = found { uses.note(commit.snapshot.commit) }
    return found
  }

  private func lookUp(_ name: String, _ typed: String, for request: HubRequest) throws -> Revision {
    let revision = typed == SignedRegistry.head ? ModelOperation.main : typed
    var current = try writer.snapshot(name, revision).map { try kept.commit(name, $0) }
    do {
      if current == nil {
        let listing = try readerPool.listing(name, typed)
        guard let found = try kept.commit(name, of: listing) else { return .own(listing) }
        // Refresh only branches that were mirrored on demand. Tags, ids and branches set by hand stay as they are.
        guard listing.version.author == Mirror.author,
          try readerPool.now({ try $0.notes.ref(name, revision)?.isTag == false })
        else {
          return .mirrored(doubting(found))
        }
        current = found
      }
    } catch let error where isAboutAbsence(error, of: name) {
      guard readerPool.settings.upstream != nil, try isAllowed(name, for: request) else { throw error }
    }
    if let current, !current.snapshot.isBranch(revision) { return .mirrored(doubting(current)) }
    return .mirrored(doubting(try refresh(current, Key(name: name, revision: revision), request)))
  }

  /// Whether an error may mean that the registry lacks the model or revision. A node without a majority fails instead
  /// of answering "not found" for an id. And while nothing is signed yet, the node's own first mirror makes it report
  /// that it is still fetching the registry.
  private func isAboutAbsence(_ error: any Error, of name: String) -> Bool {
    guard let error = error as? HubError else { return error is NodeClient.Refusal || error is NodeClient.NoAnswer }
    return error.isAboutAbsentModel || error == .stillFetching && writer.hasUnsigned(name)
  }

  private func isAllowed(_ name: String, for request: HubRequest) throws -> Bool {
    try readerPool.now { registry in
      try readerPool.settings.upstream?.allows(name, registry, access.permits()) == true
        && [nil, name].contains(registry.model(meantBy: name, owner: request.ownerOfToken, followsMoves: true))
    }
  }

  private func doubting(_ commit: Mirrored) -> Mirrored {
    var commit = commit
    commit.snapshot.doubted.formUnion(writer.snapshot(commit.name, "\(commit.snapshot.commit)")?.doubted ?? [])
    return commit
  }

  private func find(_ name: String, _ commit: VersionID) throws -> Mirrored? {
    try writer.snapshot(name, "\(commit)").map { try kept.commit(name, $0) } ?? kept.commit(name, commit)
  }

  private func refresh(_ current: Mirrored?, _ key: Key, _ request: HubRequest) throws -> Mirrored {
    let (now, last) = (SystemClock.milliseconds(), lookups.withLock { $0[key] })
    let refresh = readerPool.settings.upstream?.refreshMilliseconds
    func isRecent(_ time: UInt64, _ span: UInt64?) -> Bool { now - min(now, time) < span ?? .max }
    var (current, lookup) = (current, last)
    switch last?.answer.wait() {
    case let (time, .success(commit))?:
      // Not every upstream revision can be stored as a branch here, so look it up by its commit.
      current = try current ?? find(key.name, commit)
      if let current, isRecent(time, refresh) { return current }
      lookup = nil
    case let (time, .failure(error))?:
      if !isRecent(time, error.isAboutAbsentModel || current != nil ? Self.failureCacheMilliseconds : 0) {
        lookup = nil
      }
    case nil: break
    }
    if let current, try isRecent(current.snapshot.time, refresh) || lookup == nil && !isAllowed(key.name, for: request)
    {
      return current
    }
    guard let upstream = readerPool.settings.upstream else { throw HubError.noModel(key.name) }
    var failure = HubError(503, UpstreamFailure.unavailable("has not answered yet").text(of: upstream.hub.address))
    if let asked = try lookup ?? ask(upstream, key, replacing: last) {
      let end = current == nil ? now + Self.timeout.new : asked.start + Self.timeout.old
      switch asked.answer.wait(milliseconds: end - min(end, now), until: { $0 != nil })?.result {
      case .success(let commit)?: if let found = try find(key.name, commit) { return found }
      case .failure(let error)?: failure = error
      case nil: break
      }
    }
    guard let current else { throw failure }
    let time = timeText(milliseconds: min(current.snapshot.time, now))
    let text = "\(HubName.id(of: key.name))@\(key.revision) is served as it was fetched at \(time): \(failure.text)"
    request.transfer.fields["X-Upstream-Age"] = "\((now - min(now, current.snapshot.time)) / 1_000)"
    request.warn(text)
    if lookup == nil {
      readerPool.settings.warn(text)
      UpstreamNote.stale.leave(text, in: readerPool.settings.directory)
    }
    return current
  }

  /// Starts a lookup, or joins one that another request has just started; nil if too many are running.
  private func ask(_ upstream: UpstreamSettings, _ key: Key, replacing last: Lookup?) throws -> Lookup? {
    try lookups.withLock { lookups in
      if let other = lookups[key], other !== last { return other }
      guard running.load(ordering: .relaxed) < Self.runningCount else { return nil }
      if lookups.count >= Self.rememberedCount { lookups = [:] }
      let lookup = Lookup()
      try WorkerThread.detach { [self] in
        let result = Result { try fetch(key, upstream) }.mapError(readerPool.problem)
        lookup.answer.change { $0 = (SystemClock.milliseconds(), result) }
        running.subtract(1, ordering: .relaxed)
      }
      running.add(1, ordering: .relaxed)
      lookups[key] = lookup
      return lookup
    }
  }

  private func fetch(_ key: Key, _ upstream: UpstreamSettings) throws -> VersionID {
    let information = try upstream.hub.information(key.name, key.revision)
    UpstreamNote.stale.leave(nil, in: readerPool.settings.directory)
    try upstream.check(key.name, isRestricted: information.isRestricted)
    let snapshot = try find(key.name, information.commit)?.snapshot ?? upstream.hub.snapshot(key.name, information)
    if information.contradicts(snapshot) {
      readerPool.settings.warn(
        "the upstream now names other files for \(key.name)@\(snapshot.commit); the first list stays")
    }
    let isKept = try readerPool.now { registry in
      let id = try registry.notes.ref(key.name, Mirror.branch(of: snapshot.commit))?.id
      return try id != nil && (!snapshot.isBranch(key.revision) || registry.notes.ref(key.name, key.revision)?.id == id)
    }
    if !isKept { writer.add(key.name, snapshot, as: key.revision) }
    return snapshot.commit
  }
}
