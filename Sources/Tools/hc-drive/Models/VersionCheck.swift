import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Registry
import RegistryNode
import ToolKit

/// Holds the files of a drive against the version that pins them.
struct VersionCheck {
  let pinned: FoundModel.Pinned
  private let files: [DrivePath: ModelVersion.File]

  /// Compares the list of files.
  ///
  /// - Parameter drive: at the length that the version pins.
  init(_ pinned: FoundModel.Pinned, _ drive: Drive) throws {
    self.pinned = pinned
    files = try Self.naming(pinned) {
      let (version, found) = (pinned.version, try drive.files().collect())
      try version.list.check(drive.log)
      try version.check(fileCount: found.count)
      var files: [DrivePath: ModelVersion.File] = [:]
      for (position, file) in found.enumerated() {
        files[file.path] = try version.file(at: position, for: file)
        if file.entry.blob?.isBlockMap != true { try files[file.path]?.check(file) }
      }
      return files
    }
  }

  /// Compares the hashes of stored files. One that is damaged in the store is left to its reader, which notices.
  func check(_ stored: [DriveFile], of open: OpenDrive) throws {
    var progress = Progress("checked", unit: .bytes)
    try Self.naming(pinned) {
      for file in stored {
        guard let content = try file.content, let expected = files[file.path], try content.isStored() else { continue }
        try expected.check(file)
        do {
          if try open.hash(of: content, onRead: { progress.advance(by: $0) }) != expected.hash {
            throw expected.mismatch
          }
        } catch is LogError {}
      }
      let (pin, log) = (pinned.version.contents, try open.drive.contents())
      if try pin.isComparable(with: log) { try pin.check(log) }
    }
  }

  /// For a reader of a part of a file, which has no hash of its own.
  func checkTree(of open: OpenDrive) throws {
    let (pin, log) = (pinned.version.contents, try open.drive.contents())
    if try !pin.isComparable(with: log) { try open.fetch([pin.length - 1..<pin.length]) }
    guard try pin.isComparable(with: log) else {
      throw ToolError(
        .negative, "cannot check \(pinned.text), because the store does not hold all of its data",
        hint: "pass --peer KEY@ADDRESS to fetch the missing data"
      )
    }
    try Self.naming(pinned) { try pin.check(log) }
  }

  private static func naming<R>(_ pinned: FoundModel.Pinned, _ body: () throws -> R) throws -> R {
    do { return try body() } catch let mismatch as VersionMismatch {
      throw ToolError(
        .integrity, "the drive's files do not match the signed version \(pinned.text): \(mismatch)",
        hint: "the drive's owner may have rewritten the drive; to download the signed version from the nodes "
          + "instead of using this store's copy, pass --store with a new, empty folder")
    }
  }
}

extension OpenDrive {
  /// The SHA-256 of a stored content.
  func hash(of content: Content, onRead: (UInt64) -> Void) throws -> Fixed32 {
    if let known = try content.knownHash(in: store) { return known }
    var (reader, hash) = (try reader(of: content), SHA256())
    while let bytes = try reader.next() {
      hash.update(bytes[...])
      onRead(UInt64(bytes.count))
    }
    let result = hash.finalize()
    if !store.isReadOnly { try content.note(hash: result) }
    return result
  }
}
