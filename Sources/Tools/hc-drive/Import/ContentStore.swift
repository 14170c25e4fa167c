import ByteCoding
import Corestore
import Glibc
import Hypercore
import Hyperdrive
import SystemPackage
import ToolKit

/// Puts the contents of files into a drive's store: large ones into its folder of files, and each of those once.
final class ContentStore {
  let store: Corestore
  let log: Hypercore
  let folder: FileFolder
  let intake: FileIntake
  let unlisted: UnlistedBlocks
  /// The blocks that have a whole file, so that another entry can name them.
  private var runs: [BlockFile: Range<UInt64>] = [:]

  init(_ open: OpenDrive) throws {
    Heap.reusesLargeBuffers()
    (store, log, folder) = (open.store, try open.drive.contents(), try open.store.fileFolder())
    Room(store: folder.store).makeReserve()
    unlisted = try UnlistedBlocks(open.drive)
    intake = try FileIntake(folder)
    for place in try log.filedBlocks() where place.offset == 0 {
      guard let size = place.file.stamp?.byteCount, place.offset(of: place.blocks.upperBound) >= size else { continue }
      runs[place.file] = place.blocks
    }
  }

  /// Whether a content of this size gets a file of its own. The blocks of an encrypted drive are not the bytes of a file.
  func takesFile(_ byteCount: UInt64) -> Bool { log.encryption == nil && byteCount >= FileSize.ownFile }

  /// Deletes what killed runs have left and this one has not used. Call it after the change.
  func finish() throws {
    try unlisted.delete()
    try store.removeUnusedFiles { $0.hasPrefix(FileFolder.copyPrefix) }
  }

  /// The content of a file that the log has, and that the file still seems to have.
  func blob(in file: BlockFile) throws -> Blob? {
    guard let blocks = runs[file], let size = file.stamp?.byteCount, file.condition == .sound,
      try store.places(of: blocks, in: log) == [FiledBlocks(blocks, in: file)]
    else { return nil }
    return Blob(
      blockOffset: blocks.lowerBound, byteOffset: try log.byteOffset(of: blocks.lowerBound),
      blockLength: UInt64(blocks.count), byteLength: size)
  }

  /// The blocks that lie in a file. Appends them unless the log has them.
  func blob(_ leaves: [Leaf], in file: BlockFile, _ batch: DriveBatch) throws -> Blob {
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

  /// Gives the folder a file that was taken, and runs `body`, which must leave blocks to it, in the same transaction.
  func admit<R>(_ taken: FileIntake.Taken, _ source: FileIntake.Source, _ body: (BlockFile) throws -> R) throws -> R {
    let file = folder.file(taken.hash, byteCount: source.byteCount, blockByteCount: UInt64(source.blockByteCount))
    return try store.write {
      if let part = taken.part { try folder.admit(part, as: taken.hash) }
      guard file.condition == .sound else { throw DriveError.contentsChanged }
      // It was compared with the source.
      FileFolder.forgetDamage(file.path)
      // A killed run may have given it its name.
      try folder.sync()
      return try body(file)
    }
  }

  /// Stores what a file or pipe has from where it stands.
  func put(_ reader: FileReader, at path: DrivePath, isExecutable: Bool, _ batch: DriveBatch) throws {
    func put(_ taken: FileIntake.Taken, _ source: FileIntake.Source) throws {
      let blob = try admit(taken, source) { try self.blob(taken.leaves, in: $0, batch) }
      try batch.put(path, DriveEntry(isExecutable: isExecutable, blob: blob))
    }
    if reader.status.isRegular, takesFile(reader.byteCount),
      (try? reader.descriptor.seek(offset: 0, from: .current)) == 0
    {
      return try put(reader.unchanged { try intake.take(reader.source) }, reader.source)
    }
    var (first, count) = ([[UInt8]](), UInt64(0))
    while count < FileSize.ownFile, let block = try reader.next() {
      first.append(block)
      count += UInt64(block.count)
    }
    // A terminal would wait for more after the end.
    func next() throws -> [UInt8]? {
      try first.isEmpty ? count < FileSize.ownFile ? nil : reader.next() : first.removeFirst()
    }
    guard takesFile(count) else {
      try unlisted.willAppend()
      return try batch.put(path, isExecutable: isExecutable) { writer in
        while let block = try next() { try writer.write(block: block) }
      }
    }
    let name = FileFolder.copyPrefix + "input"
    // What a pipe has given cannot be told from what it gives the next time.
    unlink(folder.path(name))
    defer { unlink(folder.path(name)) }
    let part = try folder.openPart(name)
    defer { try? part.close() }
    var size: UInt64 = 0
    while let block = try next() {
      try StoreError.telling("write", folder.path(name)) { try part.writeAhead(block[...], at: size) }
      size += UInt64(block.count)
    }
    let source = FileIntake.Source(
      part, path: folder.path(name), byteCount: size, blockByteCount: FileSize.blockByteCount(size))
    try put(intake.take(source, part: name), source)
  }
}
