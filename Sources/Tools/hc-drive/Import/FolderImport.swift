import ByteCoding
import Corestore
import Glibc
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Models
import StoreToolKit
import SystemPackage
import ToolKit

/// Decides where the contents of a folder's files lie, and whether the drive has them there already.
struct FolderImport: ContentKeeper {
  let source: FolderSource
  let open: OpenDrive
  /// Nil in a dry run.
  let contents: ContentStore?
  let inPlace: Bool
  /// Whether the SHA-256 of files that stay in place is needed, too.
  var notesHashes = false
  /// A further way to make room on a full disk.
  var spaceHint: () -> String? = { nil }

  /// Makes the drive equal to the folder, in one change.
  func run(deletes: Bool) throws -> [MirrorStep] {
    contents?.intake.onRead = source.didRead
    try makeRoom()
    var mirror = MirrorOptions()
    mirror.removes = deletes
    mirror.fitsDisks = true
    mirror.isOneChange = true
    mirror.isDryRun = contents == nil
    // Nothing has changed until the version is signed.
    var steps: [MirrorStep] = []
    try open.drive.mirror(source, mirror, keeper: self) { steps.append($0) }
    try findRenamed()
    return steps.filter { $0.kind == .remove || !source.vanished.contains($0.path) }
  }

  /// Looks in the folder for contents that were left in place under another name. Earlier versions need them.
  private func findRenamed() throws {
    guard let log = contents?.log else { return }
    let lost = try log.filedBlocks().filter { !$0.file.isOwned && $0.file.condition != .sound }
    guard !lost.isEmpty else { return }
    let files = Dictionary(grouping: source.files.values, by: \.byteCount)
    for place in lost {
      guard let size = place.file.stamp?.byteCount, let candidates = files[size] else { continue }
      let blob = Blob(
        blockOffset: place.blocks.lowerBound, byteOffset: try log.byteOffset(of: place.blocks.lowerBound),
        blockLength: UInt64(place.blocks.count), byteLength: size)
      _ = try candidates.contains { file in
        do { return try holds(file, Content(blob, in: log), isKnown: false) == true } catch is VanishedFile {
          return false
        }
      }
    }
  }

  /// Notes what spares the next import its work, and deletes what killed ones have left.
  func finish() throws {
    try source.table.note(source.stamps.filter { !source.vanished.contains($0.key) })
    try contents?.finish()
  }

  private func staysInPlace(_ byteCount: UInt64) -> Bool { inPlace && byteCount >= FileSize.large }

  /// Whether the store itself has a content, and nothing speaks against its bytes.
  private func isInStore(_ content: Content) throws -> Bool {
    try content.isStored()
      && open.places(of: content).allSatisfy {
        $0.file.isOwned && $0.file.stamp != nil && !FileFolder.hasNotedDamage($0.file.path)
      }
  }

  func holds(_ file: SourceFile, _ old: Content, isKnown: Bool) throws -> Bool? {
    guard old.fitsFiles, let size = file.byteCount, size >= FileSize.ownFile else { return nil }
    if isKnown, !staysInPlace(size), try isInStore(old) { return true }
    let reader = try source.reader(file.path)
    let place = source.place(file.path, reader)
    let isRight =
      try staysInPlace(size) ? open.places(of: old) == [FiledBlocks(old.blob.blocks, in: place)] : isInStore(old)
    if isKnown, isRight { return true }
    // Whatever the stamp says, the store gives up no copy for bytes that it has not seen.
    guard try old.isEqual(to: reader, onRead: source.didRead) else {
      guard isKnown, reader.stamp == source.stamps[file.path] else { return false }
      throw ToolError(
        .integrity,
        "the file \(reader.path) may be corrupt: its contents have changed since it "
          + "was imported, although its size and timestamps have not",
        hint: "replace the file with a good copy, or run `touch` on the file to import its current contents")
    }
    guard !isRight, let contents else { return true }
    guard let blockSize = try old.blockByteCount() else { return try isInStore(old) }
    if staysInPlace(size) {
      try reader.sync()
      return try open.leave(old, to: place.path, reader.stamp)
    }
    let taken = try reader.unchanged { try contents.intake.take(reader.source) }
    try contents.admit(taken, reader.source) { file in
      var file = file
      file.blockByteCount = blockSize
      try contents.log.leave(FiledBlocks(old.blob.blocks, in: file))
    }
    return true
  }

  func blob(of file: SourceFile, in batch: DriveBatch) throws -> Blob? {
    guard let contents else { return nil }
    guard contents.takesFile(file.byteCount ?? 0) else {
      try contents.unlisted.willAppend()
      return try contents.unlisted.resume(file, in: batch)
    }
    let reader = try source.reader(file.path)
    if staysInPlace(reader.byteCount) {
      try reader.sync()
      let hash = notesHashes ? SHA256() : nil
      let leaves = try reader.unchanged { try contents.intake.leaves(of: reader.source, hash) }
      let blob = try contents.blob(leaves, in: source.place(file.path, reader), batch)
      if let hash { try Content(blob, in: contents.log).note(hash: hash.finalize()) }
      return blob
    }
    // A killed run has noted the hash, so its files need not be read again.
    let (key, stamp) = (Array("hash".utf8) + file.path.bytes, reader.stamp.encoded(0))
    if let note = try contents.log.local(key), note.starts(with: stamp), let hash = Fixed32(note.dropFirst(stamp.count))
    {
      let known = contents.folder.file(
        hash, byteCount: reader.byteCount, blockByteCount: UInt64(reader.source.blockByteCount))
      if !FileFolder.hasNotedDamage(known.path), let blob = try contents.blob(in: known) { return blob }
    }
    let isSettled = reader.stamp.isSettled
    let taken = try reader.unchanged { try contents.intake.take(reader.source) }
    return try contents.admit(taken, reader.source) { place in
      if isSettled { try contents.log.setLocal(key, stamp + taken.hash.bytes) }
      return try contents.blob(taken.leaves, in: place, batch)
    }
  }

  /// Deletes the parts of other imports, and refuses this one if it cannot fit. When in doubt, it counts too little:
  /// each large file takes its space before it is copied.
  private func makeRoom() throws {
    guard let contents else { return }
    let (folder, files) = (contents.folder, source.files.values)
    let parts = try folder.names().filter { $0.hasPrefix(FileFolder.copyPrefix) }
    guard !parts.isEmpty || files.reduce(0, { $0 + ($1.byteCount ?? 0) }) > DiskSpace.free(folder.store) ?? .max else {
      return
    }
    var (wanted, large, small) = (Set<String>(), UInt64(0), UInt64(0))
    for file in files {
      guard let size = file.byteCount, !staysInPlace(size) else { continue }
      let old = try open.drive.file(file.path)
      let same = try old?.content.flatMap { try $0.byteCount() == size ? $0 : nil }
      guard contents.takesFile(size) else {
        if same == nil { small += size }
        continue
      }
      if let same, try isInStore(same), try file.knownSequence == old?.sequence || open.places(of: same).isEmpty {
        continue
      }
      guard let reader = try? source.reader(file.path), let part = try contents.intake.part(for: reader.source),
        wanted.insert(part).inserted, !reader.descriptor.clones(into: folder.store)
      else { continue }
      large += size - min(size, Room.taken(by: folder.path(part)))
    }
    for part in parts where !wanted.contains(part) { unlink(folder.path(part)) }
    try DiskSpace.require(
      large + small - min(small, contents.unlisted.byteCount()), in: folder.store,
      hints: [spaceHint()].compactMap(\.self) + [
        "\(here: "hc-drive free DRIVE") frees space by deleting data that belongs "
          + "only to earlier versions or to interrupted imports"
          + (inPlace ? "" : "; with --in-place, files of 64 MiB or more need no copy in the store")
      ])
  }
}
