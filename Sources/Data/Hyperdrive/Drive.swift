public import ByteCoding
public import Corestore
import Hyperbee
public import Hypercore
import HypercoreCrypto

/// A drive, or one of its versions.
///
/// Use a drive on one thread at a time, like its store.
///
/// # Hyperdrive
///
/// A signed, versioned folder of files, named by one key. Two logs hold it: one lists the files, the other has their
/// contents. Readers prove every block, read a file from its middle, and see any earlier version.
///
/// ```swift
/// let store = try Corestore(directory: "/srv/drives")
/// let drive = try Drive(in: store.namespace("models"))        // created on first use; writable
/// let path = try DrivePath("/readme.txt")
/// try drive.put(path, Array("hello".utf8))
/// let bytes = try drive.file(path)?.content?.bytes()
/// let copy = try Drive(key: drive.key, in: otherStore)        // filled by replication of both logs
/// ```
///
/// | log | block | holds |
/// |---|---|---|
/// | files, whose key is the drive's | 0 | the header of a Hyperbee |
/// | | others | a put or delete of `files` 00 `/path`, whose value is a ``DriveEntry`` in JSON |
/// | contents | all | the bytes of the files, one file after the other |
///
/// The key of the contents is in the header (drives from before 2025), or follows from the manifest of the other log
/// (`Manifest.ofDriveContents`).
///
/// Nothing is ever rewritten: a changed file gets new blocks and a new entry. There are no folders; a folder exists as
/// long as a file below it does.
///
/// Source: docs/reference/formats/hyperdrive.md.
public final class Drive {
  /// The log that lists the files. Its key is the drive's, and its length the version.
  public let log: Hypercore
  let store: Corestore
  private let openedBee: Hyperbee
  private var cipher: DriveCipher
  private var openedContents: (log: Hypercore, cipher: DriveCipher)?

  /// Opens the writable drive of a store's namespace. Creates it if there is none.
  ///
  /// - Parameter encryptionKey: encrypts both logs.
  public convenience init(in store: Corestore, encryptionKey: Fixed32? = nil) throws {
    try self.init(store.get(name: "db"), store, encryptionKey)
  }

  /// Opens a drive by its key. Its blocks come from peers, unless the store has them.
  public convenience init(key: Fixed32, in store: Corestore, encryptionKey: Fixed32? = nil) throws {
    try self.init(store.get(key: key), store, encryptionKey)
  }

  private init(_ log: Hypercore, _ store: Corestore, _ encryptionKey: Fixed32?) throws {
    self.log = log
    self.store = store
    cipher = DriveCipher(key: encryptionKey)
    cipher.apply(to: log)
    var options = Hyperbee.Options(metadata: Header.Metadata())
    if log.isWritable, log.length == 0, Self.contentManifest(of: log) == nil {
      let contents = try store.get(name: KeyIdentifier.encode(log.key) + "/blobs")
      options.metadata = Header.Metadata(contentFeed: contents.key.bytes)
    }
    openedBee = Hyperbee(log, options: options).sub("files")
  }

  private init(_ drive: Drive, _ bee: Hyperbee) {
    log = drive.log
    store = drive.store
    cipher = drive.cipher
    openedContents = drive.openedContents
    openedBee = bee
  }

  var bee: Hyperbee {
    cipher.apply(to: log)
    return openedBee
  }

  /// The files, if anything is known of them. A drive that no peer has sent is not an empty one.
  func knownBee() throws -> Hyperbee {
    guard log.length > 0 || isOwn else { throw DriveError.nothingKnown }
    return bee
  }

  /// The key by which others find and check the drive.
  public var key: Fixed32 { log.key }

  /// The version; 1 means that the drive is empty, or that no peer has sent anything of it.
  public var version: UInt64 { bee.version }

  /// Whether this store writes the drive, even if it was opened for reading only.
  public var isOwn: Bool { log.keyPair != nil }

  /// Whether files can be written here.
  public var isWritable: Bool { bee.isWritable && log.isWritable }

  /// An earlier version, which is read-only. All contents written since are still there.
  public func checkout(_ version: UInt64) throws -> Drive { Drive(self, try bee.checkout(version)) }

  /// Whether an append ended at a length, so that it is a version. Reads the whole list of changes up to there.
  public func isVersion(_ length: UInt64) throws -> Bool {
    guard length <= version else { return false }
    // Within a batch, the tree of a block shows only some of the files.
    let earlier = try checkout(length).bee
    var paths: Set<[UInt8]> = []
    var changes = try earlier.history()
    while let change = try changes.next() {
      if change.kind == .delete { paths.remove(change.entry.key) } else { paths.insert(change.entry.key) }
    }
    return (try? earlier.count()) == paths.count
  }

  /// The log that holds the contents.
  ///
  /// - Throws: ``DriveError/noContentKey``; `LogError` while the first block of the drive is missing.
  public func contents() throws -> Hypercore {
    if openedContents == nil { openedContents = (try openContents(), DriveCipher(key: cipher.key)) }
    guard let log = openedContents?.log else { throw DriveError.noContentKey }
    openedContents?.cipher.apply(to: log)
    return log
  }

  private func openContents() throws -> Hypercore {
    // Without the encryption key, the first block is no header. The manifest is enough to serve the drive.
    if log.length > 0, let key = (try? Header(decoding: log.block(at: 0)))?.metadata?.contentFeed, !key.isEmpty {
      guard let key = Fixed32(Array(key.prefix(32))) else { throw DriveError.noContentKey }
      return try store.get(key: key)
    }
    if let manifest = Self.contentManifest(of: log) {
      return try store.get(key: manifest.key, manifest: manifest, keyPair: log.keyPair)
    }
    if let key = bee.options.metadata?.contentFeed.flatMap({ Fixed32($0) }) { return try store.get(key: key) }
    throw DriveError.noContentKey
  }

  /// Whether a log of a store is the list of files of a drive, as far as is known here.
  public static func isDrive(_ log: Hypercore, in store: Corestore) throws -> Bool {
    try contentKey(of: log, in: store) != nil
  }

  /// The key of the log of contents; nil when the store does not have it, or the log is not the list of files of a drive.
  public static func contentKey(of log: Hypercore, in store: Corestore) throws -> Fixed32? {
    if let key = contentManifest(of: log)?.key, try store.has(key: key) { return key }
    guard let block = try log.get(0), let feed = (try? Header(decoding: block))?.metadata?.contentFeed,
      let key = Fixed32(Array(feed.prefix(32))), try store.has(key: key)
    else { return nil }
    return key
  }

  /// The manifest of the log of contents; nil when the drive is too old for that, or its own manifest is not known.
  private static func contentManifest(of log: Hypercore) -> Manifest? {
    log.isCompat ? nil : log.manifest?.ofDriveContents
  }
}

/// Encrypts a log of the drive. The key of its blocks depends on its manifest, which comes with the first block.
private struct DriveCipher {
  let key: Fixed32?
  private var isFinal = false

  init(key: Fixed32?) { self.key = key }

  mutating func apply(to log: Hypercore) {
    guard let key, !isFinal else { return }
    log.encryption = DefaultEncryption(encryptionKey: key, coreKey: log.key, isCompat: log.isCompat)
    isFinal = log.manifest != nil
  }
}
