import ByteCoding
import HTTP
import HubProtocol
import Models
import Registry
import RegistryHTTP
import Synchronization
import Upstream

/// Serves the contents of mirrored files, and fetches each from the upstream only once.
final class Fetches: Sendable {
  private struct Key: Hashable {
    let name, tag: String
    let byteCount: UInt64

    init(_ file: FileList.File, in name: String) { (self.name, tag, byteCount) = (name, file.tag, file.byteCount) }
  }

  private static let (queuedCount, rememberedCount) = (10_000, 20_000)

  /// The downloads that needed no fetch, and the others.
  let hitCount = Atomic(UInt64(0))
  let missCount = Atomic(UInt64(0))
  private let readerPool: StoreReaderPool
  private let uploads: Uploads
  private let kept: KeptCommits
  private let writer: MirrorWriter
  private let access: Access
  /// Separate, so that a configuration or a footer does not wait for shards.
  private let queues = (large: WorkQueue(width: 64), small: WorkQueue(width: 32), ranges: WorkQueue(width: 64))
  private let running = Mutex([Key: Fetch]())
  /// How many bytes clients have asked for in ranges of each content that is not fetched.
  private let demand = Mutex([Key: UInt64]())
  /// Until when contents that have been wrong twice are refused. The Python client would start over forever.
  private let refusals = Mutex([Key: UInt64]())

  init(_ readerPool: StoreReaderPool, _ uploads: Uploads, _ kept: KeptCommits, _ writer: MirrorWriter, _ access: Access)
  {
    (self.readerPool, self.uploads, self.kept, self.writer, self.access) = (readerPool, uploads, kept, writer, access)
  }

  func reader(
    of range: Range<UInt64>, _ file: FileList.File, in commit: Mirrored, for request: HubRequest
  ) throws -> DownloadHandler.Read {
    if HubSnapshot.obstacle(toStoring: file.path) == nil, let kept = commit.kept, let own = try? kept.file(file.path) {
      return reader(.version(own, kept.version))
    }
    // A content moves from a fetch to the writer, and then to a version. Looking in the same order cannot miss it.
    let key = Key(file, in: commit.name)
    var whole = running.withLock { $0[key] }.flatMap { $0.add(file, of: commit) ? $0 : nil }
    if whole == nil,
      let found = try writer.content(of: file, in: commit.name) ?? kept.duplicates(of: [file], in: commit.name)[file]
    {
      if readerPool.settings.upstream != nil, commit.snapshot.name == commit.name {
        writer.add(file, found, to: commit)
      }
      return reader(found.source)
    }
    missCount.add(1, ordering: .relaxed)
    let upstream = try upstream(for: file, in: commit)
    let isPart = range.count < file.byteCount && !commit.snapshot.doubted.contains(file.tag)
    let isResumed = request.head.fields["Range"]?.hasSuffix("-") == true && range.count >= FileSize.ownFile
    if whole == nil, !isPart || isResumed || isWorthFetching(key, after: range, upstream) {
      do { whole = try start(file, commit, upstream) } catch is HubError where isPart {}
    }
    let (transfer, snapshot) = (request.transfer, commit.snapshot)
    return FetchReader(whole, mayPassThrough: isPart, checkClient: { try transfer.checkWaiting() }) { [self] in
      try passThrough($0, of: file, in: snapshot, upstream.hub)
    }.read
  }

  func runningTags(of name: String) -> Set<String> {
    Set(running.withLock { $0.keys.filter { $0.name == name } }.map(\.tag))
  }

  /// Fetches a file that no client has asked for yet.
  func prefetch(_ file: FileList.File, in commit: Mirrored) throws -> Fetch {
    try start(file, commit, upstream(for: file, in: commit))
  }

  private func reader(_ source: DriveUpdate.Source) -> DownloadHandler.Read {
    hitCount.add(1, ordering: .relaxed)
    switch source {
    case .upload(let item):
      let fetch = Fetch(whole: item)
      return { try fetch.read($0, $1) }
    case .version(let file, let version):
      let files = VersionFiles(version, readerPool)
      return { try files.read($0, of: file, $1) }
    }
  }

  private func upstream(for file: FileList.File, in commit: Mirrored) throws -> UpstreamSettings {
    // The download uses the name in the stored list, which any writer of the model can choose.
    guard let upstream = readerPool.settings.upstream, commit.snapshot.name == commit.name,
      try readerPool.now({ try upstream.allows(commit.name, $0, access.permits()) })
    else {
      throw HubError(
        503,
        "\(file.path) is not mirrored yet, and this node is not configured to fetch it from the "
          + "upstream \(commit.snapshot.source); fetch the file with `hc-drive mirror`")
    }
    try upstream.check(commit.name, isRestricted: commit.snapshot.isRestricted)
    return upstream
  }

  // MARK: Ranges

  /// Whether a file is too small to matter, or its ranges add up to half of it. Some programs load only in ranges.
  private func isWorthFetching(_ key: Key, after range: Range<UInt64>, _ upstream: UpstreamSettings) -> Bool {
    key.byteCount <= min(8 << 20, upstream.byteCount / 1_000)
      || demand.withLock { demand in
        if demand.count >= Self.rememberedCount { demand = [:] }
        let total = demand[key, default: 0] + UInt64(range.count)
        demand[key] = total < key.byteCount / 2 ? total : nil
        return demand[key] == nil
      }
  }

  /// The range goes through a file, so that a slow client holds neither memory nor a connection to the upstream.
  private func passThrough(
    _ range: Range<UInt64>, of file: FileList.File, in snapshot: HubSnapshot, _ hub: Upstream
  ) throws -> Fetch {
    guard queues.ranges.waitingCount < Self.queuedCount else { throw HubError.busy(seconds: 60) }
    let fetch = Fetch(unverified: range)
    try queues.ranges.add { [self] in
      let result = logging(snapshot.name, hub) {
        _ = try uploads.write(UInt64(range.count), onOpen: fetch.opened) {
          try fetch.download(file, of: snapshot, from: hub, $0)
        }
      }
      fetch.end(result)
    }
    return fetch
  }

  // MARK: Whole files

  private func start(_ file: FileList.File, _ commit: Mirrored, _ upstream: UpstreamSettings) throws -> Fetch {
    let key = Key(file, in: commit.name)
    guard refusals.withLock({ $0[key] ?? 0 }) <= Retry.now else { throw ContentCheck.mismatch(file) }
    return try running.withLock { running in
      if let fetch = running[key], fetch.add(file, of: commit) { return fetch }
      if case .upload(let item)? = writer.content(of: file, in: key.name)?.source { return Fetch(whole: item) }
      guard running.count < Self.queuedCount else { throw HubError.busy(seconds: 60) }
      let others = running.keys.reduce(commit.kept?.version.byteCount ?? 0) {
        $0 + ($1.name == key.name && $1 != key ? $1.byteCount : 0)
      }
      try writer.requireRoom(for: file, beside: others, in: key.name, upstream)
      let fetch = Fetch(file, of: commit)
      try (file.byteCount < FileSize.ownFile ? queues.small : queues.large).add { [self] in
        run(fetch, file, commit.snapshot, key, upstream.hub)
      }
      running[key] = fetch
      return fetch
    }
  }

  private func run(_ fetch: Fetch, _ file: FileList.File, _ snapshot: HubSnapshot, _ key: Key, _ hub: Upstream) {
    let mismatch = ContentCheck.mismatch(file)
    let result = logging(key.name, hub) {
      var check = ContentCheck(file)
      let hash = try uploads.receive(file.byteCount, expected: file.hash, onOpen: fetch.opened, mismatch: mismatch) {
        write in
        try fetch.download(file, of: snapshot, from: hub) { bytes in
          try write(bytes)
          check.update(bytes)
        }
        try check.finish()
      }
      guard let item = uploads[.content(hash)] else { throw HubError(507, "the node has no room for \(file.path)") }
      return MirrorWriter.Content(hash: hash, source: .upload(item))
    }
    if case .failure(let error) = result, error as? UpstreamFailure == mismatch {
      hub.count(mismatch)
      refusals.withLock { refusals in
        refusals = refusals.filter { $0.value > Retry.now }
        if snapshot.doubted.contains(file.tag) { refusals[key] = Retry.now + Retry.brief.limit }
      }
    }
    fetch.end(result.map { _ in }) { destinations, wasRead in
      for (file, commit) in destinations {
        switch result {
        case .success(let content): writer.add(file, content, to: commit)
        case .failure(let error): if wasRead, error as? UpstreamFailure == mismatch { writer.doubt(file, in: commit) }
        }
      }
    }
    running.withLock { if $0[key] === fetch { $0[key] = nil } }
  }

  private func logging<R>(_ name: String, _ hub: Upstream, _ body: () throws -> R) -> Result<R, any Error> {
    Result(catching: body).mapError { error in
      guard let failure = error as? UpstreamFailure else {
        return error is CancellationError ? error : readerPool.problem(error)
      }
      readerPool.settings.warn("\(name): \(failure.text(of: hub.address))")
      return failure
    }
  }
}

extension HubError {
  static func busy(seconds: UInt64) -> Self {
    .limit("too many requests at this node are waiting for the upstream", seconds: seconds)
  }
}
