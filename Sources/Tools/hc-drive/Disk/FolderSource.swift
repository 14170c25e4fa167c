import Glibc
import Hypercore
import Hyperdrive
import ToolKit

/// A folder on the disk, whose files can be copied into a drive.
final class FolderSource: MirrorSource {
  private let path: String
  /// The absolute path, with links resolved.
  private let fullPath: String
  private let table: StampTable
  /// Whether large files stay where they are. Then they must be on disk before the store remembers them.
  private let leavesFiles: Bool
  private let choice: FileChoice
  /// The folders from the root to the one that is being read, with links resolved.
  private var openFolders: Set<String> = []
  /// Links that readers cannot follow, since they lead out of the folder.
  private(set) var outwardLinks: [DrivePath] = []
  private var files: [DrivePath: SourceFile] = [:]
  /// What the disk said of the files before they were read.
  private(set) var stamps: [DrivePath: FileStamp] = [:]
  /// Called with the size of each block that is read.
  var onRead: (Int) -> Void = { _ in }

  /// Finds out whether a path is a folder, before any work is done.
  static func check(_ path: String) throws(ToolError) {
    var status = stat()
    guard stat(path, &status) == 0 else {
      throw .system("cannot read the folder \(path)", errno, hint: "the folder comes first, then the drive")
    }
    guard status.st_mode & S_IFMT == S_IFDIR else {
      throw ToolError(.usage, "\(path) is not a folder", hint: "`hc-drive put DRIVE PATH FILE` copies one file")
    }
  }

  /// Finds all files and links in a folder. Other things, such as sockets and empty folders, are left out.
  ///
  /// - Throws: ``ToolError`` for a name that a drive cannot have.
  init(_ path: String, _ choice: FileChoice, _ table: StampTable, leavesFiles: Bool) throws {
    self.choice = choice
    self.path = path
    self.leavesFiles = leavesFiles
    self.table = table
    fullPath = FullPath.resolve(path) ?? path
    try scan(.root)
  }

  func sourceFiles(in folder: DrivePath) throws -> [SourceFile] {
    files.values.filter { $0.path.isBelow(folder) }.sorted { $0.path < $1.path }
  }

  func sourceFile(_ path: DrivePath) throws -> SourceFile? { files[path] }

  private func scan(_ folder: DrivePath) throws {
    let place = path + (folder == .root ? "" : folder.description)
    try Self.refuseStore(place)
    let resolved = FullPath.resolve(place) ?? place
    guard openFolders.insert(resolved).inserted else {
      throw ToolError(.usage, "\(place) leads to a folder that contains it", hint: "--exclude leaves it out")
    }
    defer { openFolders.remove(resolved) }
    let descriptor = open(place, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw ToolError.system("cannot read the folder \(place)", errno) }
    for name in try Folder(descriptor: descriptor).names(place) where !Self.isLeftOut(name) {
      guard let text = String(validating: name, as: UTF8.self), !name.contains(UInt8(ascii: "\\")) else {
        throw ToolError(
          .usage, "\(place)/\(String(decoding: name, as: UTF8.self)) cannot be in a drive",
          hint: "names are UTF-8 without backslashes: rename it")
      }
      try add(DrivePath(folder.description + "/" + text, convention: .unix), "\(place)/\(text)")
    }
  }

  /// Reading the database of an open store would also drop the locks on it.
  private static func refuseStore(_ folder: String) throws(ToolError) {
    guard OutputGuard.isStore(folder) else { return }
    throw ToolError(
      .refused, "\(folder) is a store, whose secret keys would be in the drive", hint: "keep the store elsewhere")
  }

  /// The status of the file or folder that a link leads to.
  private func follow(_ link: String) throws(ToolError) -> stat {
    var status = stat()
    guard stat(link, &status) == 0, var place = FullPath.resolve(link)?[...] else {
      throw .system("cannot follow the link \(link)", errno, hint: "--exclude leaves it out")
    }
    // The secret keys lie two levels below the folder of a store.
    for _ in 0..<2 {
      place = place[..<(place.lastIndex(of: "/") ?? place.startIndex)]
      try Self.refuseStore(String(place))
    }
    return status
  }

  /// What other programs and interrupted downloads leave in folders.
  private static func isLeftOut(_ name: [UInt8]) -> Bool {
    name.elementsEqual(".DS_Store".utf8) || name.starts(with: FolderTarget.partName.utf8)
  }

  private func add(_ target: DrivePath, _ place: String) throws {
    guard !choice.excludes(target) else { return }
    var status = stat()
    guard lstat(place, &status) == 0 else { throw ToolError.system("cannot read \(place)", errno) }
    if choice.followsLinks, status.st_mode & S_IFMT == S_IFLNK { status = try follow(place) }
    switch status.st_mode & S_IFMT {
    case S_IFDIR: try scan(target)
    case S_IFLNK:
      guard let link = linkText(place) else { throw ToolError.system("cannot read the link \(place)", errno) }
      if link.hasPrefix("/") || (try? DrivePath(link, in: target.folder, convention: .unix)) == nil {
        outwardLinks.append(target)
      }
      files[target] = SourceFile(path: target, link: link, byteCount: nil) { { nil } }
    case S_IFREG:
      let stamp = FileStamp(status)
      stamps[target] = stamp
      files[target] = SourceFile(
        path: target, isExecutable: status.st_mode & S_IXUSR != 0, knownSequence: try table.sequence(of: target, stamp),
        byteCount: UInt64(status.st_size), file: file(target, status, stamp)
      ) { [unowned self] in
        let reader = try FileReader(place, stamp)
        if self.leavesFiles, status.st_size >= FileReader.largeByteCount { try reader.sync() }
        return {
          let block = try reader.next()
          if let block { self.onRead(block.count) }
          return block
        }
      }
    default: break
    }
  }

  /// Where the drive finds the content of a large file if it does not get a copy.
  private func file(_ target: DrivePath, _ status: stat, _ stamp: FileStamp) -> BlockFile? {
    guard status.st_size >= FileReader.largeByteCount else { return nil }
    return BlockFile(
      path: fullPath + target.description, blockByteCount: UInt64(FileReader.largeBlockByteCount),
      stamp: stamp.blockStamp)
  }
}
