import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Registry
import RegistryNode

/// The files that a publisher has written, with the blocks that they need. A disk is compared with these directly, so
/// its node need not run.
struct DriveState {
  struct Block: Hashable {
    let log: Fixed32
    let index: UInt64
    let bytes: [UInt8]

    /// What a disk has in its place.
    func found(on node: SimulatedNode) -> [UInt8]? { node.disk.block(index, of: log) }
    func isStored(on node: SimulatedNode) -> Bool { found(on: node) == bytes }
  }

  /// Has no parent and no time.
  let version: ModelVersion
  /// The header of the list, and the entries of the files.
  let entries: [Block]
  let contents: [Block]

  init(_ drive: Drive) throws {
    func blocks(_ indexes: [UInt64], of log: Hypercore) throws -> [Block] {
      try indexes.map { Block(log: log.key, index: $0, bytes: try log.block(at: $0)) }
    }
    let (files, log) = (try drive.files().collect(), try drive.contents())
    entries = try blocks([0] + files.map(\.sequence), of: drive.log)
    contents = try blocks(files.flatMap { try $0.content?.blocks().flatMap { $0 } ?? [] }, of: log)
    version = ModelVersion(
      list: try .init(drive.log, length: drive.version),
      contents: try .init(log, length: contents.map { $0.index + 1 }.max() ?? 0), files: try Self.describe(files))
  }

  private static func describe(_ files: [DriveFile]) throws -> [ModelVersion.File] {
    try files.map { file in
      let hash = SHA256()
      var reader = try file.content?.reader()
      reader?.checksBlocks = true
      while let bytes = try reader?.next() { hash.update(bytes[...]) }
      return try ModelVersion.File(file, hash: hash.finalize())
    }
  }

  func isStored(on node: SimulatedNode) -> Bool { (entries + contents).allSatisfy { $0.isStored(on: node) } }

  /// Whether a reader finds the files in a store, with their hashes.
  func isReadable(in store: Corestore) -> Bool {
    let files = try? Self.describe(Drive(key: version.drive, in: store).checkout(version.list.length).files().collect())
    return files == version.files
  }
}
