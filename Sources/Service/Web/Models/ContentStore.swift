package import Corestore
package import Hypercore
package import Hyperdrive

/// The size thresholds at which files are treated differently.
package enum FileSize {
  /// From this size on, content is stored as a file in the store's folder, and not in its database.
  package static let ownFile = Content.ownFileByteCount
  /// From this size on, a file may stay in place, and gets larger blocks, so that there are fewer to prove and request.
  package static let large: UInt64 = 64 << 20
  /// The most that Hugging Face's Python client downloads without Xet.
  package static let hubDownload: UInt64 = 50_000_000_000

  package static func blockByteCount(_ byteCount: UInt64) -> Int {
    byteCount >= large ? 1 << 20 : ContentWriter.blockByteCount
  }
}

/// Puts the contents of files into a drive's store: large ones into its folder of files, and each of those once.
package final class ContentStore {
  package let store: Corestore
  package let log: Hypercore
  package let folder: FileFolder
  package let intake: FileIntake
  package let unlisted: UnlistedBlocks
  /// The blocks that have a whole file, so that another entry can name them.
  private var runs: [BlockFile: Range<UInt64>] = [:]

  package init(_ drive: Drive, in store: Corestore) throws {
    (self.store, log, folder) = (store, try drive.contents(), try store.fileFolder())
    Room(store: folder.store).makeReserve()
    unlisted = try UnlistedBlocks(drive)
    intake = try FileIntake(folder)
    for place in try log.filedBlocks() where place.offset == 0 {
      guard let size = place.file.stamp?.byteCount, place.offset(of: place.blocks.upperBound) >= size else { continue }
      runs[place.file] = place.blocks
    }
  }

  /// Whether a content of this size gets a file of its own. The blocks of an encrypted drive are not the bytes of a file.
  package func takesFile(_ byteCount: UInt64) -> Bool { log.encryption == nil && byteCount >= FileSize.ownFile }

  /// Deletes what killed runs have left and this one has not used. Call it after the change.
  package func finish() throws {
    try unlisted.delete()
    try store.removeUnusedFiles { $0.hasPrefix(FileFolder.copyPrefix) }
  }

  /// The blob that the log already has for a file; nil if there is none, or the file seems to have changed.
  package func blob(in file: BlockFile) throws -> Blob? {
    guard let blocks = runs[file], let size = file.stamp?.byteCount, file.condition == .sound,
      try store.places(of: blocks, in: log) == [FiledBlocks(blocks, in: file)]
    else { return nil }
    return Blob(
      blockOffset: blocks.lowerBound, byteOffset: try log.byteOffset(of: blocks.lowerBound),
      blockLength: UInt64(blocks.count), byteLength: size)
  }

  /// The blob for a file's blocks. Appends them unless the log has them.
  package func blob(_ leaves: [Leaf], in file: BlockFile, _ batch: DriveBatch) throws -> Blob {
    if let known = try blob(in: file),
      try known.blockLength == leaves.count
        && zip(known.blocks, leaves).allSatisfy({ try $1.matches(log.treeNode(at: 2 * $0)) })
    {
      return known
    }
    try unlisted.willAppend()
    let blob = try batch.append(leaves, lyingIn: file)
    runs[file] = blob.blocks
    return blob
  }

  /// Moves an imported file into the folder. `body` runs in the same transaction, and must make blocks refer to it.
  package func admit<R>(
    _ taken: FileIntake.Taken, _ source: FileIntake.Source, _ body: (BlockFile) throws -> R
  ) throws -> R {
    let file = folder.file(taken.hash, byteCount: source.byteCount, blockByteCount: UInt64(source.blockByteCount))
    return try store.write {
      if let part = taken.part { try folder.admit(part, as: taken.hash) }
      guard file.condition == .sound else { throw DriveError.contentsChanged }
      // The import has compared the file with its source.
      FileFolder.forgetDamage(file.path)
      // A killed run may have renamed the file without a sync.
      try folder.sync()
      return try body(file)
    }
  }
}
