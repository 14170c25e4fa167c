import ByteCoding
import HubProtocol
import Models
import Registry
import RegistryNode
import Synchronization
import Upstream

/// A commit of an upstream.
struct Mirrored {
  let name: String
  var snapshot: HubSnapshot
  /// The signed version that has the files mirrored so far; nil until there is one.
  let kept: Listing?
  /// Set while `snapshot` is only an excerpt of the list.
  var listDownload: ListDownload?

  /// Calls `body` with the whole list, now or later; with nil if that cannot be had.
  func withWholeList(_ body: @escaping ListDownload.Listener) { listDownload?.notify(body) ?? body(snapshot) }

  func file(_ path: String) throws(HubError) -> FileList.File {
    guard let file = snapshot[path] else { throw .noFile(path, in: snapshot.id) }
    return file
  }
}

/// Reads mirrored commits from the signed view.
final class KeptCommits: Sendable {
  private static let snapshotCount = 16

  private let readerPool: StoreReaderPool
  private let snapshots = Mutex([(hash: Fixed32, snapshot: HubSnapshot)]())

  init(_ readerPool: StoreReaderPool) { self.readerPool = readerPool }

  /// The upstream's file list that a mirror's version contains; nil for a version that has none.
  func snapshot(in version: ModelVersion) throws -> HubSnapshot? {
    guard let file = Mirror.list(in: version), file.byteCount <= HubSnapshot.maximumByteCount else { return nil }
    if let known = snapshots.withLock({ $0.first { $0.hash == file.hash } }) { return known.snapshot }
    guard let snapshot = HubSnapshot(decoding: try VersionFiles(version, readerPool).bytes(of: file)) else {
      throw HubError(
        500, "the mirror's stored list of files is unreadable in the version with the message \"\(version.message)\"")
    }
    snapshots.withLock { $0 = $0.suffix(Self.snapshotCount - 1) + [(file.hash, snapshot)] }
    return snapshot
  }

  func commit(_ name: String, _ commit: VersionID) throws -> Mirrored? {
    let head = try readerPool.now { registry in
      try registry.notes.ref(name, Mirror.branch(of: commit)).map { try readerPool.listing(name, $0.id, registry) }
    }
    return try head.flatMap { head in
      try snapshot(in: head.version).map { Mirrored(name: name, snapshot: $0, kept: head) }
    }
  }

  /// The commit for a snapshot. If the commit is signed already, its stored file list wins over `snapshot`.
  func commit(_ name: String, _ snapshot: HubSnapshot) throws -> Mirrored {
    try commit(name, snapshot.commit) ?? Mirrored(name: name, snapshot: snapshot, kept: nil)
  }

  /// The upstream commit that a version mirrors; nil for a version of a local model.
  func commit(_ name: String, of listing: Listing) throws -> Mirrored? {
    guard let id = Mirror.commit(of: listing.version) else { return nil }
    if let found = try commit(name, id) { return found }
    // Either the commit's branch was deleted, or a local model merely has a mirror's files and message.
    guard try readerPool.now({ try $0.notes.isMirror(name) }) else { return nil }
    return try snapshot(in: listing.version).map { Mirrored(name: name, snapshot: $0, kept: listing) }
  }

  /// Finds stored contents equal to `files` in any mirrored commit of a model, under any path.
  func duplicates(of files: [FileList.File], in name: String) throws -> [FileList.File: MirrorWriter.Content] {
    var (open, found) = (Dictionary(grouping: files, by: \.tag), [FileList.File: MirrorWriter.Content]())
    let sizes = Set(files.map(\.byteCount))
    for (_, id) in try readerPool.now({ try $0.notes.commits(of: name) }) where !open.isEmpty {
      guard let version = try readerPool.now({ try $0.notes.version(name, id) }),
        case let others = version.files.filter({ sizes.contains($0.byteCount) && $0.path != Mirror.listPath }),
        !others.isEmpty, let snapshot = try snapshot(in: version)
      else { continue }
      for other in others {
        for file in open.removeValue(forKey: snapshot[other.path]?.tag ?? "") ?? []
        where file.byteCount == other.byteCount {
          found[file] = MirrorWriter.Content(hash: other.hash, source: .version(other, version))
        }
      }
    }
    return found
  }
}
