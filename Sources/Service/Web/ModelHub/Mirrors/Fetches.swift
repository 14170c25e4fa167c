import Basics
import ByteCoding
import Corestore
import HubProtocol
import Models
import Pipelines
import Registry
import RegistryHTTP
import Synchronization
import SystemPackage
import Upstream

/// Serves the contents of mirrored files, and fetches each from the upstream only once.
final class Fetches: Sendable {
  private struct Key: Hashable {
    let name, tag: String
    let byteCount: UInt64
  }

  private static let runningCount = 64

  private let readerPool: StoreReaderPool
  private let uploads: Uploads
  private let kept: KeptCommits
  private let writer: MirrorWriter
  private let access: Access
  private let running = Mutex([Key: Fetch]())

  init(_ readerPool: StoreReaderPool, _ uploads: Uploads, _ kept: KeptCommits, _ writer: MirrorWriter, _ access: Access)
  {
    (self.readerPool, self.uploads, self.kept, self.writer, self.access) = (readerPool, uploads, kept, writer, access)
  }

  func reader(of file: FileList.File, in commit: Mirrored) throws -> DownloadHandler.Read {
    if let kept = commit.kept, let own = try? kept.file(file.path) { return reader(.version(own, kept.version)) }
    let key = Key(name: commit.name, tag: file.tag, byteCount: file.byteCount)
    // A content moves from a fetch to the writer, and then to a version. Looking in the same order cannot miss it.
    if let fetch = running.withLock({ $0[key] }), fetch.add(file, of: commit.snapshot) { return fetch.read }
    guard
      let found = try writer.content(of: file, in: commit.name) ?? kept.duplicates(of: [file], in: commit.name)[file]
    else {
      return try start(file, commit, key)
    }
    if readerPool.settings.upstream != nil, commit.snapshot.name == commit.name {
      writer.add(commit.name, commit.snapshot, file, found)
    }
    return reader(found.source)
  }

  private func reader(_ source: DriveUpdate.Source) -> DownloadHandler.Read {
    switch source {
    case .upload(let item): return Fetch(whole: item).read
    case .version(let file, let version):
      let files = VersionFiles(version, readerPool)
      return { try files.read($0, of: file, $1) }
    }
  }

  private func start(_ file: FileList.File, _ commit: Mirrored, _ key: Key) throws -> DownloadHandler.Read {
    let (name, snapshot) = (commit.name, commit.snapshot)
    guard let upstream = readerPool.settings.upstream,
      try readerPool.now({ try upstream.allows(name, $0, access.permits()) })
    else {
      throw HubError(
        503,
        "\(file.path) was not fetched from the upstream \(snapshot.source), and this node may not fetch it; `hc-drive mirror` does"
      )
    }
    try upstream.check(name, isRestricted: snapshot.isRestricted)
    return try running.withLock { running in
      if let fetch = running[key], fetch.add(file, of: snapshot) { return fetch.read }
      if let found = writer.content(of: file, in: name) { return reader(found.source) }
      guard running.count < Self.runningCount else {
        throw HubError(503, "too many files are on their way from the upstream")
      }
      let others = running.filter { $0.key.name == name }.reduce(commit.kept?.version.byteCount ?? 0) {
        $0 + $1.value.byteCount
      }
      try writer.requireRoom(for: file, beside: others, in: name, upstream)
      let fetch = Fetch(file, of: snapshot)
      try WorkerThread.detach { [self] in run(fetch, file, snapshot, key, upstream.hub) }
      running[key] = fetch
      return fetch.read
    }
  }

  private func run(_ fetch: Fetch, _ file: FileList.File, _ snapshot: HubSnapshot, _ key: Key, _ hub: Upstream) {
    let result = Result {
      var check = ContentCheck(file)
      let hash = try uploads.receive(
        file.byteCount, expected: file.hash, onOpen: fetch.opened, mismatch: ContentCheck.mismatch(file)
      ) { write in
        try hub.download(file, of: snapshot) { bytes in
          try write(bytes)
          check.update(bytes)
          fetch.arrived(bytes.count)
        }
        try check.finish()
      }
      guard let item = uploads[.content(hash)] else { throw HubError(507, "the node has no room for \(file.path)") }
      return MirrorWriter.Content(hash: hash, source: .upload(item))
    }
    if case .failure(let error as UpstreamFailure) = result {
      readerPool.settings.warn("\(key.name): \(error.text(of: hub.address))")
    }
    fetch.end(result.map { _ in }.mapError(readerPool.problem)) { destinations, wasRead in
      for (file, snapshot) in destinations {
        switch result {
        case .success(let content): writer.add(key.name, snapshot, file, content)
        case .failure(let error):
          if wasRead, error as? UpstreamFailure == ContentCheck.mismatch(destinations[0].file) {
            writer.doubt(key.name, snapshot, file)
          }
        }
      }
    }
    running.withLock { if $0[key] === fetch { $0[key] = nil } }
  }
}

/// A download from the upstream into ``Uploads``. Clients read the file as it grows.
private final class Fetch: Sendable {
  typealias Destination = (file: FileList.File, snapshot: HubSnapshot)

  private struct State {
    var file: Uploads.File?
    var count: UInt64 = 0
    var destinations: [Destination] = []
    var wasRead = false
    var result: Result<Void, HubError>?
  }

  /// How many final bytes are withheld until the hash is verified, so that no client completes a corrupt file.
  private static let heldByteCount: UInt64 = 64 << 10

  let byteCount: UInt64
  private let state: Monitor<State>

  init(_ file: FileList.File, of snapshot: HubSnapshot) {
    (byteCount, state) = (file.byteCount, Monitor(State(destinations: [(file, snapshot)])))
  }

  init(whole item: Uploads.Item) {
    (byteCount, state) = (item.byteCount, Monitor(State(file: item.file, result: .success(()))))
  }

  /// Registers another path or commit that has the same content.
  ///
  /// - Returns: false if the fetch has already ended.
  func add(_ file: FileList.File, of snapshot: HubSnapshot) -> Bool {
    state.change { state in
      if !state.destinations.contains(where: { $0.file == file && $0.snapshot.commit == snapshot.commit }) {
        state.destinations.append((file, snapshot))
      }
      return state.result == nil
    }
  }

  func opened(_ file: Uploads.File) { state.change { $0.file = file } }
  func arrived(_ count: Int) { state.change { $0.count += UInt64(count) } }

  /// - Parameter handOver: runs before any reader hears of the end.
  func end(_ result: Result<Void, HubError>, handOver: ([Destination], _ wasRead: Bool) -> Void) {
    state.change { state in
      handOver(state.destinations, state.wasRead)
      state.result = result
    }
  }

  func read(_ range: Range<UInt64>, _ send: (ArraySlice<UInt8>) throws -> Void) throws {
    var (rest, input) = (range, FileDescriptor?.none)
    defer { try? input?.close() }
    while !rest.isEmpty {
      func end(_ state: State) -> UInt64 {
        state.result == nil ? min(state.count, byteCount - min(byteCount, Self.heldByteCount)) : byteCount
      }
      let now = state.wait(milliseconds: 60_000) { end($0) > rest.lowerBound }
      try now.result?.get()
      guard end(now) > rest.lowerBound, let file = now.file else { continue }
      if !now.wasRead {
        try state.change {
          $0.wasRead = true; try $0.result?.get()
        }
      }
      input = try input ?? file.open()
      let count = Int(min(min(end(now), rest.upperBound) - rest.lowerBound, 256 << 10))
      let bytes = try StoreError.telling("read", file.path) { try input?.bytes(count, from: rest.lowerBound) ?? [] }
      guard bytes.count == count else { throw HubError(500, "\(file.path) has lost its end") }
      try send(bytes[...])
      rest = rest.dropFirst(count)
    }
  }
}
