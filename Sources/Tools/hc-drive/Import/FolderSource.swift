import Glibc
import HubProtocol
import Hypercore
import Hyperdrive
import Models
import ToolKit

/// A folder on the disk, whose files can be copied into a drive.
final class FolderSource: MirrorSource {
  /// All changes of a version are in memory together.
  static let fileLimit = 1_000_000

  private let root: OpenFolder
  /// The absolute path, with links resolved.
  private let fullPath: String
  let table: StampTable
  private let exclusions: Exclusions
  private let leftOut: LeftOutFiles?
  private let followsLinks: Bool
  /// The folders from the root to the one that is being read.
  private var openFolders: Set<FileIdentity> = []
  private(set) var files: [DrivePath: SourceFile] = [:]
  /// What the disk said of the files before they were read.
  private(set) var stamps: [DrivePath: FileStamp] = [:]
  /// What was gone when its turn came.
  private(set) var vanished: Set<DrivePath> = []
  private var progress = Progress("imported", unit: .bytes)

  /// Finds out whether a path is a folder, before any work is done.
  static func check(_ path: String, hint: String = "give the folder first, then the drive") throws(ToolError) {
    var status = stat()
    guard stat(path, &status) == 0 else {
      throw .system("cannot read the folder \(path)", errno, hint: hint)
    }
    guard status.isFolder else {
      throw ToolError(
        .usage, "\(path) is not a folder",
        hint: "give a folder instead; to copy a single file into a drive, use \(here: "hc-drive put DRIVE PATH FILE")")
    }
  }

  /// Finds all files and links in a folder. Other things, such as sockets and empty folders, are left out.
  ///
  /// - Parameter leftOut: keeps secrets and ignored files out of a model; nil copies those files too.
  /// - Throws: ``ToolError`` for a name that a drive cannot have.
  init(
    _ path: String, _ exclusions: Exclusions, _ leftOut: LeftOutFiles?, _ table: StampTable, followsLinks: Bool
  ) throws {
    (self.exclusions, self.leftOut, self.table, self.followsLinks) = (exclusions, leftOut, table, followsLinks)
    root = try OpenFolder(path)
    guard let fullPath = FullPath.resolve(path) else { throw ToolError.system("cannot read the folder \(path)", errno) }
    self.fullPath = fullPath
    try scan(.root, FileIdentity(path: path))
  }

  func sourceFiles(in folder: DrivePath) throws -> [SourceFile] {
    // A folder that was removed as a whole looks like one whose files were.
    guard FileIdentity(path: root.path) == (try root.status(".")).map(FileIdentity.init) else {
      throw ToolError(.temporary, "\(root.path) was moved or removed while it was being read")
    }
    return files.values.filter { $0.path.isBelow(folder) }.sorted { $0.path < $1.path }
  }

  func sourceFile(_ path: DrivePath) throws -> SourceFile? { files[path] }

  /// - Throws: `VanishedFile`.
  func reader(_ path: DrivePath) throws -> FileReader {
    do { return try FileReader(path.relative, in: root, followsLink: followsLinks) } catch let error as VanishedFile {
      vanished.insert(path)
      throw error
    }
  }

  func didRead(_ byteCount: Int) { progress.advance(by: UInt64(byteCount)) }

  /// The links that readers cannot follow, since they lead out of the folder.
  var outwardLinks: [DrivePath] {
    files.values.filter { file in
      file.link.map { link in file.path.destination(of: link) { files[$0]?.link } == nil } ?? false
    }.map(\.path)
  }

  // MARK: Finding the files

  private func scan(_ folder: DrivePath, _ identity: FileIdentity?) throws {
    let place = root.place(folder)
    try Self.refuseStore(place)
    if let identity, !openFolders.insert(identity).inserted {
      throw ToolError(
        .usage, "symbolic link loop: \(place) points to a folder that contains it", hint: "skip the link with --exclude"
      )
    }
    defer { if let identity { openFolders.remove(identity) } }
    guard let names = try root.names(in: folder, followsLink: followsLinks) else { return _ = vanished.insert(folder) }
    for name in names where !Self.isLeftOut(name) {
      let path = folder.appending(name)
      if let subfolder = try add(path, name) { try scan(path, subfolder) }
    }
  }

  /// Reading the database of an open store would also drop the locks on it.
  private static func refuseStore(_ folder: String) throws(ToolError) {
    guard OutputGuard.isStore(folder) else { return }
    throw ToolError(
      .refused,
      "cannot copy the folder \(folder) into a drive, because it is a hypertools store and contains secret keys",
      hint: "keep the store outside the folder that you import or publish, or skip the store with --exclude")
  }

  /// The status of the file or folder that a link leads to.
  private func follow(_ link: String) throws(ToolError) -> stat {
    var status = stat()
    guard stat(link, &status) == 0, var place = FullPath.resolve(link)?[...] else {
      throw .system("cannot follow the link \(link)", errno, hint: "skip the link with --exclude")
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

  private func check(_ path: DrivePath, _ name: [UInt8]) throws(ToolError) {
    guard path.bytes.count <= DrivePath.byteLimit else {
      throw ToolError(
        .usage, "a path in \(root.path)/\(path.parts[0].text) has more than \(DrivePath.byteLimit) bytes",
        hint: "skip that path with --exclude")
    }
    guard String(validating: name, as: UTF8.self) != nil, !name.contains(UInt8(ascii: "\\")) else {
      throw ToolError(
        .usage, "the name of \(root.place(path)) is not valid in a drive",
        hint: "rename the file or folder: names must be UTF-8 without backslashes")
    }
    guard files.count < Self.fileLimit else {
      throw ToolError(
        .usage, "the folder \(root.path) has more than \(Self.fileLimit) files, which is the limit for one import",
        hint: "skip some files with --exclude, and import them later")
    }
  }

  /// Notes a file or a link. Returns the identity of a folder that the caller has to scan: this function's large frame
  /// would overflow the stack if each level of a deep folder had one.
  @inline(never)
  private func add(_ path: DrivePath, _ name: [UInt8]) throws -> FileIdentity? {
    // What cannot be read or named is in nobody's way when it is excluded. The shell completes a link to a folder as
    // it does the folder.
    let found = Result { try root.status(path.relative) }
    guard !exclusions.excludes(path, isFolder: (try? found.get())?.isRegular != true) else { return nil }
    try check(path, name)
    guard var status = try found.get() else { return noteVanished(path) }
    if followsLinks, status.isLink { status = try follow(root.place(path)) }
    if status.isFolder { return try leftOut?.leavesOut(folder: path) == true ? nil : FileIdentity(status) }
    guard status.isLink || status.isRegular, try leftOut?.verdict(on: path) ?? .publish == .publish else { return nil }
    if status.isLink {
      guard let link = try root.link(path.relative) else { return noteVanished(path) }
      files[path] = SourceFile(path: path, link: DriveLinks.portable(link, at: path, in: fullPath), byteCount: nil) {
        { nil }
      }
    } else {
      let stamp = FileStamp(status)
      stamps[path] = stamp
      files[path] = SourceFile(
        path: path, isExecutable: status.isExecutable, knownSequence: try table.sequence(of: path, stamp),
        byteCount: UInt64(status.st_size)
      ) { [unowned self] in
        let reader = try reader(path)
        return {
          let block = try reader.next()
          self.didRead(block?.count ?? 0)
          return block
        }
      }
    }
    return nil
  }

  private func noteVanished(_ path: DrivePath) -> FileIdentity? {
    vanished.insert(path)
    return nil
  }

  /// A file as the place of its blocks, for a drive that gets no copy.
  func place(_ path: DrivePath, _ reader: FileReader) -> BlockFile {
    BlockFile(
      path: fullPath + path.description, blockByteCount: UInt64(FileSize.blockByteCount(reader.byteCount)),
      stamp: reader.stamp.blockStamp)
  }
}

extension ArraySlice<UInt8> {
  var text: String { String(decoding: self, as: UTF8.self) }
}
