internal import Basics
package import Corestore
internal import Glibc
internal import SystemPackage

/// A snapshot in a ``Repository``, and its condition when it was listed.
package struct StoredSnapshot {
  static let suffix = ".tar.zst"

  package let repository: Repository
  package let number: UInt64
  package let path: String
  /// Nil if the snapshot is unreadable.
  package private(set) var manifest: BackupManifest?
  /// The files that the repository lacks, or that are known to be damaged.
  package private(set) var lostFiles: [LargeFile] = []
  /// Whether a check has found the archive damaged behind its manifest. It then still expires like any other.
  private var isMarked = false
  private var failure: String?

  static func number(inName name: String) -> UInt64? {
    name.hasSuffix(suffix) ? UInt32(name.prefix { $0 != "-" }).map(UInt64.init) : nil
  }

  init?(name: String, in repository: Repository) {
    guard let number = Self.number(inName: name) else { return nil }
    self.init(number, name: name, in: repository)
  }

  init(_ number: UInt64, name: String, in repository: Repository) {
    (self.repository, self.number, path) = (repository, number, repository.snapshotFolder + "/" + name)
    do { manifest = try reader().manifest } catch { failure = "\(error)" }
    // The archive may have been replaced since, or be a sound copy that has got the mark with the rest of the folder.
    isMarked = Repository.size(markPath) != nil && (try? reader().read()) == nil
  }

  var markPath: String { path + Repository.damageSuffix }

  package var files: [LargeFile] { manifest?.snapshot?.files ?? [] }
  /// The large files and the packs.
  package var sharedFiles: [LargeFile] { files + (manifest?.snapshot?.packs ?? []) }
  package var size: UInt64 { Repository.size(path) ?? 0 }
  /// The path below the repository.
  package var name: String { String(path.dropFirst(repository.path.count + 1)) }
  /// Nil if the snapshot is unreadable.
  package var summary: SnapshotSummary? { manifest.map { SnapshotSummary($0, isComplete: flaw == nil) } }

  package mutating func noteLoss(of files: Set<LargeFile>) {
    lostFiles = sharedFiles.filter(files.union(lostFiles).contains)
  }

  package var isDamaged: Bool { manifest == nil || isMarked || !lostFiles.isEmpty }

  /// Why the snapshot is not complete, as the predicate of a sentence; nil if it is.
  package var flaw: String? {
    if let failure { return "is unreadable: \(failure)" }
    if isMarked { return "has a damaged archive" }
    if !lostFiles.isEmpty { return "needs \(counted(lostFiles.count, "missing or damaged file"))" }
    return manifest?.snapshot?.lacks.map { "lacks \($0)" }
  }

  package func reader() throws -> BackupReader { try BackupReader(path: path) }

  /// Reads the whole archive, but not the large files. A damaged one counts as unreadable from then on.
  package mutating func verify() {
    do { try reader().read() } catch { (manifest, failure) = (nil, "\(error)") }
  }

  /// The same, and leaves the result in the repository, unless that is read-only.
  mutating func check() {
    verify()
    isMarked = failure != nil
    if isMarked { try? Repository.makeFile(markPath).close() } else { unlink(markPath) }
  }

  /// Opens the store of the snapshot for reading. Only its database is unpacked.
  ///
  /// - Parameter onLoss: gets the packs that are missing or damaged; nil if the contents of drives are not needed.
  package func withStore<R>(
    in place: WorkPlace, onLoss: (([LargeFile]) -> Void)?, _ body: (Corestore) throws -> R
  ) throws -> R {
    let reader = try reader()
    let parent = place.folder(for: reader.manifest.databaseSize)
    // A disk that is filled in vain would disturb other programs.
    guard Room.free(parent) ?? .max > reader.manifest.databaseSize else {
      throw BackupError.system(path: parent, operation: "unpack a database into", code: ENOSPC)
    }
    return try reader.preview(in: parent) { folder in
      guard let onLoss else { return }
      try repository.link(files, into: folder)
      let lost = try BlockPacks.restore(reader.manifest.snapshot?.packs ?? [], from: repository, into: folder)
      guard !lost.isEmpty else { return }
      onLoss(lost)
      try Corestore.repair(directory: folder)
    } _: {
      try body($0)
    }
  }
}

extension BackupReader {
  private final class Input {
    let file: FileDescriptor

    init(_ path: String) throws { file = try FileDescriptor.open(path, .readOnly, options: .closeOnExec) }
    deinit { try? file.close() }
  }

  package init(path: String) throws {
    let input = try BackupError.naming("read", path) { try Input(path) }
    try self.init { buffer in try BackupError.naming("read", path) { try input.file.read(into: buffer) } }
  }
}
