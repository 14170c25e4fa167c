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
  /// What a request must know of a commit's files.
  enum Need { case list, paths, file(String) }

  /// How long a client waits for the upstream with a stale answer at hand, and for a list of which it needs only a part.
  /// Clients time out after ten seconds.
  private static let timeout = TimeScale.scaled(UInt64(3_000))
  /// How long "not found" is cached. Other failures are cached as long, but only if a stale answer can be served.
  private static let failureCacheMilliseconds = TimeScale.scaled(UInt64(60_000))

  let kept: KeptCommits
  let fetches: Fetches
  private let readerPool: StoreReaderPool
  private let access: Access
  private let writer: MirrorWriter
  private let uses: UseReporter
  private let lookups: Lookups
  private let refCache: RefCache

  init(_ readerPool: StoreReaderPool, _ uploads: Uploads, _ access: Access) {
    (self.readerPool, self.access, kept) = (readerPool, access, KeptCommits(readerPool))
    uses = UseReporter(readerPool)
    writer = MirrorWriter(readerPool, uploads, kept, uses)
    fetches = Fetches(readerPool, uploads, kept, writer, access)
    lookups = Lookups(readerPool, writer, BranchUpdates(readerPool, kept, writer, fetches))
    refCache = RefCache(readerPool)
    for note in [UpstreamNote.stale, .full] { note.leave(nil, in: readerPool.settings.directory) }
  }

  /// Nil without an upstream.
  var figures: MirrorFigures? {
    guard let counts = readerPool.settings.upstream?.hub.counts else { return nil }
    return (
      fetches.hitCount.load(ordering: .relaxed), fetches.missCount.load(ordering: .relaxed), counts.requests,
      counts.bytes, counts.failures
    )
  }

  func finish(within milliseconds: UInt64) { writer.finish(within: milliseconds) }

  func revision(_ name: String, _ typed: String, for request: HubRequest, needing need: Need = .list) throws -> Revision
  {
    let found = try lookUp(name, typed, need, for: request)
    // For a name without an owner, the caller's own model takes precedence over a mirror.
    if case .mirrored = found, HubName.owner(of: name) == nil,
      try readerPool.now({ try $0.model(meantBy: name, for: request) ?? name }) != name
    {
      throw HubError.noModel(name)
    }
    if case .mirrored(let commit) = found { uses.note(commit.snapshot.commit) }
    return found
  }

  private func lookUp(_ name: String, _ typed: String, _ need: Need, for request: HubRequest) throws -> Revision {
    let revision = typed == SignedRegistry.head ? ModelOperation.main : typed
    func isHeld() throws -> Bool { try readerPool.now { try $0.notes.isHeld(name, revision) } }
    var current = try writer.snapshot(name, revision).flatMap { try isHeld() ? nil : kept.commit(name, $0) }
    do {
      if current == nil {
        let listing = try readerPool.listing(name, typed)
        guard let found = try kept.commit(name, of: listing) else { return .own(listing) }
        // Refresh only branches that were mirrored on demand. Tags, ids and branches set by hand stay as they are.
        guard listing.version.author == Mirror.author,
          try readerPool.now({ try $0.notes.ref(name, revision)?.isTag == false }), try !isHeld()
        else {
          return .mirrored(doubting(found))
        }
        current = found
      }
    } catch let error where isAboutAbsence(error, of: name) {
      guard readerPool.settings.upstream != nil, try isAllowed(name, for: request) else { throw error }
    }
    if let current, !current.snapshot.isBranch(revision) { return .mirrored(doubting(current)) }
    return .mirrored(doubting(try refresh(current, NamedRevision(name: name, revision: revision), need, request)))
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

  /// The upstream's branches and tags of a mirror, as far as they are known. Warns if they may be out of date.
  func upstreamRefs(of name: String, for request: HubRequest) throws -> (refs: [Upstream.Ref], isFresh: Bool) {
    let subject = "branches and tags of \(HubName.id(of: name)) may be missing"
    guard let upstream = readerPool.settings.upstream, try isAllowed(name, for: request) else {
      request.warn("\(subject): this node is not configured to look up that repository at the upstream")
      return ([], false)
    }
    let (refs, failure) = try refCache.refs(of: name, upstream, waits: request.transfer.fields["X-Upstream-Age"] == nil)
    if let failure { request.warn("\(subject): \(failure.text)") }
    return (refs ?? [], failure == nil)
  }

  private func refresh(
    _ current: Mirrored?, _ key: NamedRevision, _ need: Need, _ request: HubRequest
  ) throws -> Mirrored {
    let (now, last) = (SystemClock.milliseconds(), lookups[key])
    let refresh = readerPool.settings.upstream?.refreshMilliseconds
    func isRecent(_ time: UInt64, _ span: UInt64?) -> Bool { now - min(now, time) < span ?? .max }
    var (current, lookup) = (current, last)
    switch last?.stage.wait() {
    case .done(let time, .success(let answer))?
    where answer.aheadMilliseconds != nil && answer.commit != current?.snapshot.commit:
      if !isRecent(time, min(answer.aheadMilliseconds ?? 0, refresh ?? .max)) { lookup = nil }
    case .done(let time, .success(let answer))?:
      // Not every upstream revision can be stored as a branch here, so look it up by its commit.
      current = try current ?? writer.commit(key.name, answer.commit)
      if let current, isRecent(time, refresh) { return current }
      lookup = nil
    case .done(let time, .failure(let error))?:
      if !isRecent(time, error.isAboutAbsentModel || current != nil ? Self.failureCacheMilliseconds : 0) {
        lookup = nil
      }
    default: break
    }
    if let current, try isRecent(current.snapshot.time, refresh) || lookup == nil && !isAllowed(key.name, for: request)
    {
      return current
    }
    guard let upstream = readerPool.settings.upstream else { throw HubError.noModel(key.name) }
    var failure = HubError.busy(seconds: 60)
    if let asked = try lookup ?? lookups.start(key, upstream, replacing: last) {
      if current == nil, let early = try wait(for: asked, key.name, need, upstream.hub, request) { return early }
      let end = asked.start + Self.timeout
      failure = readerPool.problem(UpstreamFailure.silence)
      switch asked.stage.wait(milliseconds: end - min(end, now), until: { $0.result != nil }).result {
      case .success(let answer)?: if let found = try writer.commit(key.name, answer.commit) { return found }
      case .failure(let error)?: failure = error
      case nil: break
      }
    }
    guard let current else { throw failure }
    let time = timeText(milliseconds: min(current.snapshot.time, now))
    let text =
      "\(HubName.id(of: key.name))@\(key.revision) is served from the "
      + "cached copy, fetched at \(time): \(failure.text)"
    request.transfer.fields["X-Upstream-Age"] = "\((now - min(now, current.snapshot.time)) / 1_000)"
    request.warn(text)
    if lookup == nil {
      readerPool.settings.warn(text)
      UpstreamNote.stale.leave(text, in: readerPool.settings.directory)
    }
    return current
  }

  /// Waits until a lookup has ended, or its client has gone.
  ///
  /// - Returns: an excerpt that meets the need, if the list takes long.
  private func wait(
    for lookup: Lookups.Lookup, _ name: String, _ need: Need, _ hub: Upstream, _ request: HubRequest
  ) throws -> Mirrored? {
    var need = need
    while case let stage = lookup.stage.wait(milliseconds: 250, until: { $0.result != nil }), stage.result == nil {
      try request.transfer.checkWaiting()
      guard case .listing(let download) = stage, SystemClock.milliseconds() > download.startTime + Self.timeout else {
        continue
      }
      let path: String?
      switch exchange(&need, with: .list) {
      case .paths where download.information.paths != nil: path = nil
      case .file(let wanted): path = wanted
      default: continue
      }
      do {
        let excerpt = try hub.excerpt(name, download.information, path: path)
        return Mirrored(name: name, snapshot: excerpt, kept: nil, listDownload: download)
      } catch let failure as UpstreamFailure { if case .limited = failure { throw failure } }
    }
    return nil
  }
}
