import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Models
import Registry
import RegistryNode
import SystemPackage

/// Writes the files of a model's next version to the store's drive for that model. Large files are neither read nor
/// copied: an upload is hard-linked into the store's folder, and a file stored for another drive is shared in place.
final class DriveUpdate {
  enum Source {
    case upload(Uploads.Item)
    case version(ModelVersion.File, ModelVersion)

    var byteCount: UInt64 {
      switch self {
      case .upload(let item): item.byteCount
      case .version(let file, _): file.byteCount
      }
    }
  }

  /// A content that is on this machine.
  private enum Ready {
    case upload(Uploads.Item)
    case stored(BlockFile, [Leaf])
    case link(String)
    case bytes([UInt8])
  }

  private let store: Corestore
  private let published: PublishedDrive
  private let readerPool: StoreReaderPool
  private let uploads: Uploads
  private var readers: [ModelVersion.Pin: VersionFiles] = [:]
  /// How many more bytes of small files may be buffered in memory instead of in ``Uploads``.
  private var room: UInt64 = 32 << 20

  private var drive: Drive { published.drive }

  init(of name: String, branch: String, _ readerPool: StoreReaderPool, _ uploads: Uploads) throws {
    (store, self.readerPool, self.uploads) = (try readerPool.openToWrite(), readerPool, uploads)
    published = try PublishedDrive(of: name, branch: branch, in: store) {}
  }

  func write(
    _ files: [ModelVersion.File], from sources: [Fixed32: Source], or rest: ModelVersion?
  ) throws -> ModelVersion {
    func path(_ file: ModelVersion.File) -> DrivePath { DrivePath(unchecked: Array("/\(file.path)".utf8)) }
    var old = Dictionary(try drive.files().collect().map { ($0.path, $0) }) { first, _ in first }
    // Gather the contents before locking the store, since some may have to come from peers.
    var fetched: Set<Fixed32> = []
    let changed = try files.filter { try !has($0, old.removeValue(forKey: path($0))) }.map { file in
      let source = (file.kind == .link ? nil : sources[file.hash]) ?? rest.map { Source.version(file, $0) }
      guard let source else { throw file.mismatch }
      switch source {
      case .upload(let item): return (file, Ready.upload(item))
      case .version(let same, let version):
        fetched.insert(file.hash)
        return (file, try ready(same, of: version))
      }
    }
    readers = [:]
    defer { uploads.release(fetched) }
    let lock = try StoreLock(writing: readerPool.settings.directory) {}
    defer { withExtendedLifetime(lock) {} }
    let contents = try ContentStore(drive, in: store)
    try drive.batch { batch in
      if drive.log.length == 0, files.isEmpty {
        // A version pins blocks, and a drive has none before its first change.
        try batch.put(DrivePath("/empty"), [])
        try batch.remove(DrivePath("/empty"))
      }
      for path in old.keys.sorted() { try batch.remove(path) }
      for (file, ready) in changed { try put(ready, as: file, at: path(file), batch, contents) }
    }
    try contents.finish()
    let hashes = Dictionary(files.map { (path($0), $0.hash) }) { first, _ in first }
    return try store.write(durability: .relaxed) {
      try ModelVersion(drive) { file, content in
        guard let hash = hashes[file.path] else { throw DriveError.contentsChanged }
        if try content.knownHash(in: store) == nil { try content.note(hash: hash) }
        return hash
      }
    }
  }

  private func has(_ file: ModelVersion.File, _ old: DriveFile?) throws -> Bool {
    guard let old, (try? file.check(old)) != nil else { return false }
    guard let content = try old.content else { return true }
    return try content.isStored() && content.knownHash(in: store) == file.hash
      && (file.byteCount < FileSize.ownFile || content.ownFile(in: store) != nil)
  }

  private func ready(_ file: ModelVersion.File, of version: ModelVersion) throws -> Ready {
    let reader = readers[version.list] ?? VersionFiles(version, readerPool)
    readers[version.list] = reader
    if file.kind != .link, file.byteCount < min(room, FileSize.ownFile) {
      room -= file.byteCount
      return .bytes(try reader.bytes(of: file))
    }
    let found: Ready? = try reader.with(file) { found, log, store in
      if let text = found.entry.link { return .link(text) }
      guard let content = try found.content, let own = try content.ownFile(in: store),
        try content.knownHash(in: store) == file.hash
      else { return nil }
      let leaves = try content.blob.blocks.compactMap { try log.treeNode(at: 2 * $0).map(Leaf.init) }
      return leaves.count == content.blob.blockLength ? .stored(own, leaves) : nil
    }
    if let found { return found }
    try uploads.receive(file.byteCount, expected: file.hash) { write in
      try reader.read(0..<file.byteCount, of: file) { try $0.withUnsafeBytes(write) }
    }
    guard let item = uploads[.content(file.hash)] else { throw DriveError.contentsChanged }
    return .upload(item)
  }

  private func put(
    _ ready: Ready, as file: ModelVersion.File, at path: DrivePath, _ batch: DriveBatch, _ contents: ContentStore
  ) throws {
    let isExecutable = file.kind == .executable
    let blob: Blob
    switch ready {
    case .link(let text): return try batch.put(path, DriveEntry(link: text))
    case .bytes(let bytes):
      guard SHA256.hash(bytes) == file.hash else { throw file.mismatch }
      try contents.unlisted.willAppend()
      return try batch.put(path, bytes, isExecutable: isExecutable)
    case .stored(let place, let leaves):
      blob = try store.write {
        // The node may have deleted the file meanwhile, along with the other drive.
        guard place.condition == .sound else { throw DriveError.contentsChanged }
        return try contents.blob(leaves, in: place, batch)
      }
    case .upload(let item):
      guard contents.takesFile(file.byteCount) else {
        return try put(.bytes(item.bytes()), as: file, at: path, batch, contents)
      }
      let input = try item.file.open()
      defer { try? input.close() }
      let source = FileIntake.Source(
        input, path: item.file.path, byteCount: file.byteCount, blockByteCount: FileSize.blockByteCount(file.byteCount))
      let taken = try contents.intake.link(source, hash: file.hash, leaves: item.leaves)
      guard taken.hash == file.hash else { throw file.mismatch }
      blob = try contents.admit(taken, source) { try contents.blob(taken.leaves, in: $0, batch) }
    }
    try batch.put(path, DriveEntry(isExecutable: isExecutable, blob: blob))
  }
}
