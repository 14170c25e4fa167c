import ByteCoding
import Corestore
import Glibc
import Hypercore
import Hyperdrive
import SystemPackage
import ToolKit

/// The large files of a drive that lie in the target folder only: their blocks arrive in the files, and the store reads
/// them there.
///
/// Each file arrives under another name in the target folder, so that a cut download continues. It is on disk before it
/// gets its own name, and has that before the store hears of it. A run that is killed in between leaves a file that the
/// next one recognizes by its hashes.
final class LargeFiles {
  private enum State {
    /// The folder has the file already.
    case there
    case arriving(part: String, BlockReceiver)
  }

  private let store: Corestore
  private let log: Hypercore
  private let target: FolderTarget
  /// The absolute path of the target folder.
  private let folder: String
  private var states: [DrivePath: State] = [:]

  /// Prepares the folder for large files that are missing in it.
  ///
  /// - Parameter path: the target folder.
  init(_ files: [DriveFile], of open: OpenDrive, in target: FolderTarget, _ path: String) throws {
    store = open.store
    log = try open.drive.contents()
    self.target = target
    folder = FullPath.resolve(path) ?? path
    // Two runs would write the same parts.
    try target.root?.lock()
    for file in files {
      guard let content = try file.content, content.fitsFiles,
        try content.byteCount() >= UInt64(FileReader.largeByteCount)
      else { continue }
      do {
        states[file.path] = try isThere(file, content) ? .there : try prepare(file, content)
      } catch let error as ToolError where error.status == .refused {
        // It is reported when the other files are written.
      }
    }
  }

  deinit {
    store.endReceiving()
    for case .arriving(let part, let receiver) in states.values { end(part, receiver) }
  }

  /// Closes a part. Removes it if nothing has arrived, so that there is nothing to continue with.
  private func end(_ part: String, _ receiver: BlockReceiver) {
    close(receiver.descriptor)
    guard let root = target.root, let known = try? log.filedBlocks() else { return }
    if !known.contains(where: { $0.file == receiver.place.file }) { unlinkat(root.descriptor, part, 0) }
  }

  func contains(_ file: DriveFile) -> Bool { states[file.path] != nil }

  private func path(_ file: DriveFile) -> String { folder + file.path.description }

  /// Whether the folder has the file with the same bytes. If so, the store uses them.
  private func isThere(_ file: DriveFile, _ content: Content) throws -> Bool {
    let place = path(file)
    guard let folder = try target.folder(of: file.path, creating: false) else { return false }
    var status = stat()
    guard fstatat(folder.descriptor, FolderTarget.name(file.path.name), &status, AT_SYMLINK_NOFOLLOW) == 0,
      status.st_mode & S_IFMT == S_IFREG, UInt64(status.st_size) == (try content.byteCount())
    else { return false }
    let stamp = FileStamp(status)
    if try log.filedBlocks().contains(where: {
      $0.file.path == place && $0.file.stamp == stamp.blockStamp && $0.blocks == file.entry.blob?.blocks
    }) {
      return true
    }
    let reader = try FileReader(place, stamp)
    try reader.sync()
    var progress = Progress("compared", total: UInt64(status.st_size), unit: .bytes)
    let isEqual = try content.isEqual {
      let bytes = try reader.next()
      progress.advance(by: UInt64(bytes?.count ?? 0))
      return bytes
    }
    return try isEqual && content.leave(to: place, stamp.blockStamp)
  }

  /// Makes the file in which the blocks arrive, or continues with that of an earlier run.
  private func prepare(_ file: DriveFile, _ content: Content) throws -> State? {
    guard let root = target.root, let blob = file.entry.blob else { return nil }
    try OutputGuard.check(path(file))
    let key = log.key.description.prefix(8)
    let part = "\(FolderTarget.partName)-\(key)-\(blob.blockOffset)"
    guard let place = content.place(in: "\(folder)/\(part)") else { return nil }
    target.arriving.insert(part)
    let mode: mode_t = file.entry.isExecutable ? 0o777 : 0o666
    let descriptor = openat(root.descriptor, part, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, mode)
    guard descriptor >= 0 else { throw ToolError.system("cannot write \(file.path)", errno) }
    let receiver = BlockReceiver(place, byteCount: blob.byteLength, descriptor: descriptor)
    do {
      try reserve(receiver, for: file)
      // After a power failure, bytes can be missing that the store remembers.
      for arrived in try log.filedBlocks() where arrived.file.path == place.file.path {
        for index in arrived.blocks where try log.storedBlock(index) == nil { try log.clear(index..<index + 1) }
      }
      try store.receive(receiver, of: log)
    } catch {
      end(part, receiver)
      throw error
    }
    return .arriving(part: part, receiver)
  }

  /// Takes the space for the whole file, so that a disk which is too small is noticed before anything is fetched.
  private func reserve(_ receiver: BlockReceiver, for file: DriveFile) throws(ToolError) {
    let size = off_t(receiver.byteCount)
    while systemAllocate(receiver.descriptor, 0, 0, size) != 0 {
      if errno == EINTR { continue }
      guard errno == EOPNOTSUPP || errno == ENOSYS else {
        throw .system("cannot write \(file.path), which has \(SizeArgument.text(receiver.byteCount))", errno)
      }
      break
    }
    guard ftruncate(receiver.descriptor, size) == 0 else { throw .system("cannot write \(file.path)", errno) }
  }

  /// Gives a file that has arrived its name.
  ///
  /// - Returns: what changed in the folder; nil when it had the file.
  func finish(_ file: DriveFile, _ onBytes: (Int) -> Void) throws -> MirrorStep.Kind? {
    guard let state = states[file.path], let content = try file.content,
      let folder = try target.folder(of: file.path, creating: true)
    else { return nil }
    let name = FolderTarget.name(file.path.name)
    var status = stat()
    let exists = fstatat(folder.descriptor, name, &status, AT_SYMLINK_NOFOLLOW) == 0
    guard case .arriving(let part, let receiver) = state, let root = target.root else {
      onBytes(Int(try content.byteCount()))
      guard exists, (status.st_mode & S_IXUSR != 0) != file.entry.isExecutable else { return nil }
      try setMode(status.st_mode, of: file, in: folder)
      return .change
    }
    if exists { try target.checkName(file.path, in: folder, name) }
    try fill(receiver, onBytes)
    guard fsync(receiver.descriptor) == 0 else { throw ToolError.system("cannot write \(file.path)", errno) }
    try target.name(part, in: root, file.path, in: folder)
    fsync(folder.descriptor)
    guard let stamp = BlockFile.Stamp(descriptor: receiver.descriptor),
      try content.leave(to: path(file), stamp)
    else {
      // The part that the store knew has gone.
      for place in try log.filedBlocks() where place.file == receiver.place.file { try log.clear(place.blocks) }
      return exists ? .change : .add
    }
    if fstat(receiver.descriptor, &status) == 0, (status.st_mode & S_IXUSR != 0) != file.entry.isExecutable {
      try setMode(status.st_mode, of: file, in: folder)
    }
    return exists ? .change : .add
  }

  /// Copies blocks that were stored elsewhere: by an earlier download, or in another file.
  private func fill(_ receiver: BlockReceiver, _ onBytes: (Int) -> Void) throws {
    let arrived = try log.filedBlocks().filter { $0.file == receiver.place.file }.map(\.blocks)
    let start = try log.byteOffset(of: receiver.place.blocks.lowerBound)
    for index in receiver.place.blocks {
      if arrived.contains(where: { $0.contains(index) }) {
        onBytes(Int(receiver.place.file.blockByteCount))
        continue
      }
      let block = try log.block(at: index)
      let offset = Int64(try log.byteOffset(of: index) - start)
      do { try FileDescriptor(rawValue: receiver.descriptor).writeAll(toAbsoluteOffset: offset, block) } catch {
        throw ToolError.system("cannot write \(receiver.place.file.path)", error.systemCode)
      }
      onBytes(block.count)
    }
  }

  /// Lets all users who can read a file run it, or none.
  private func setMode(_ mode: mode_t, of file: DriveFile, in folder: Folder) throws(ToolError) {
    let wanted = file.entry.isExecutable ? mode | (mode & 0o444) >> 2 : mode & ~0o111
    guard fchmodat(folder.descriptor, FolderTarget.name(file.path.name), wanted & 0o7777, 0) == 0 else {
      throw .system("cannot change the mode of \(file.path)", errno)
    }
  }
}

/// `fallocate`, which Swift does not import. Unlike `posix_fallocate`, it never writes zeros instead.
@_silgen_name("fallocate")
private func systemAllocate(_ descriptor: Int32, _ mode: Int32, _ offset: off_t, _ size: off_t) -> Int32
