import Autobase
import ByteCoding
import Corestore
package import Hypercore
package import Hyperdrive
import NodeCore
import Registry

/// A node's local records about the drives in its store. They are stored with the registry's first log.
///
/// | key | value |
/// |---|---|
/// | `kept` ‖ drive | empty: the node may delete what the registry does not need of this drive |
/// | `file` ‖ SHA-256 | where this content was seen last: the key of a log, and the four numbers of a blob |
package struct KeptDrives {
  private static let keptPrefix = Array("kept".utf8)
  private static let publishedKey = "hypertools/published"

  private let store: Corestore
  private let notes: Hypercore

  init(_ node: RegistryNode) throws { (store, notes) = (node.store, try node.store.get(key: node.base.key)) }

  /// Marks a drive of this store as existing only for versions. A node never deletes from its user's other drives.
  package static func dedicate(_ drive: Drive) throws { try drive.log.setUserData(publishedKey, [1]) }
  package static func isDedicated(_ list: Hypercore) throws -> Bool { try list.userData(publishedKey) != nil }

  /// Lets the node garbage-collect a drive. Exempt are the user's own drives, unless dedicated to versions, and drives
  /// that were fetched by hand and that no version pins.
  func claim(_ drive: Drive, isPinned: Bool) throws {
    // The contents of a ``FixedList`` belong to another drive.
    guard try !isKept(drive.key), drive.log.manifest?.signers.isEmpty != true else { return }
    let isOurs =
      try drive.isOwn
      || store.context.read { try store.context.storage.core(discoveryKey: drive.log.discoveryKey) }?.publicKey != nil
      ? Self.isDedicated(drive.log)
      : isPinned || drive.contents().storedBlockIndexes(in: 0..<drive.contents().length, limit: 1).isEmpty
    if isOurs { try set(Self.keptPrefix + drive.key.bytes, []) }
  }

  func isKept(_ drive: Fixed32) throws -> Bool { try notes.local(Self.keptPrefix + drive.bytes) != nil }
  func forget(_ drive: Fixed32) throws { try set(Self.keptPrefix + drive.bytes, nil) }

  func all() throws -> [Fixed32] {
    try notes.locals(from: Self.keptPrefix, to: Array("kepu".utf8)).compactMap { Fixed32($0.key.suffix(32)) }
  }

  /// Deletes the content blocks of a drive outside `needed`, and frees their disk space.
  ///
  /// - Parameter isWanted: a last check before deleting; true cancels the deletion.
  /// - Returns: false if the deletion was canceled, or another process has locked the drive.
  func free(_ drive: Fixed32, except needed: [Range<UInt64>], isWanted: () throws -> Bool) throws -> Bool {
    let (log, folder) = (try Drive(key: drive, in: store).contents(), try? store.fileFolder())
    let lock = try folder.flatMap { try LogLock(log.key, in: $0.store) { false } }
    guard lock != nil || folder == nil else { return false }
    defer { withExtendedLifetime(lock) {} }
    let unneeded = try needed.gaps(upTo: log.length).filter {
      try !log.storedBlockIndexes(in: $0, limit: 1).isEmpty || !store.places(of: $0, in: log).isEmpty
    }
    if !unneeded.isEmpty {
      guard try !isWanted() else { return false }
      try store.free(unneeded, of: log, erases: true)
    }
    if needed.isEmpty { try store.removeUnusedFiles { $0.hasPrefix(FileFolder.partPrefix(log)) } }
    return true
  }

  // MARK: Deduplication

  func remember(_ content: Content, in log: Hypercore, as hash: Fixed32) throws {
    guard content.fitsFiles else { return }
    let blob = content.blob
    let value = Writer.bytes { writer in
      writer.fixed32(log.key)
      for number in [blob.blockOffset, blob.byteOffset, blob.blockLength, blob.byteLength] { writer.uint(number) }
    }
    if try duplicate(hash) == nil { try set("file".utf8 + hash.bytes, value) }
  }

  /// A stored content with this hash.
  func duplicate(_ hash: Fixed32) throws -> Content? {
    guard let value = try notes.local("file".utf8 + hash.bytes) else { return nil }
    var reader = Reader(value.span.bytes)
    let key = try reader.fixed32()
    let blob = try Blob(
      blockOffset: reader.uint(), byteOffset: reader.uint(), blockLength: reader.uint(), byteLength: reader.uint())
    guard try store.has(key: key) else { return nil }
    let content = Content(blob, in: try store.get(key: key))
    let isWhole =
      try blob.byteLength < Content.ownFileByteCount ? content.isStored() : content.ownFile(in: store) != nil
    return try isWhole && content.knownHash(in: store) == hash ? content : nil
  }

  private func set(_ key: [UInt8], _ value: [UInt8]?) throws {
    try store.write(durability: .relaxed) { try notes.setLocal(key, value) }
  }
}
