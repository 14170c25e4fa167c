import Corestore
import Glibc
import Hyperdrive
import Models
import SystemPackage
import ToolKit

/// A folder on the disk into which files of a drive are written.
///
/// The writer of a drive chooses all its paths and links, so nothing here is trusted: folders are opened one by one
/// without following links, and nothing is written outside of the target.
final class FolderTarget {
  /// How the name of a file begins until it is complete.
  static let partName = ".hc-drive.part"

  /// The open folder; nil when it is missing.
  let root: OpenFolder?
  let path: String
  /// The absolute path, with links resolved.
  let fullPath: String
  /// Whether the run removes what the drive does not have, so that this is no advice any more.
  let deletes: Bool
  /// The folder that was opened last. Files come in the order of their paths, so the next one is probably in it.
  private var last: (path: DrivePath, folder: OpenFolder)?
  /// The folders whose names must be on disk in the end.
  private var unsynced: Set<DrivePath> = []

  /// Opens the folder.
  ///
  /// - Parameter isChanging: whether to make it if it is missing, and to wait for other runs that write into it.
  init(_ path: String, isChanging: Bool, deletes: Bool = false) throws {
    if isChanging { try SQLiteStorage.makeDirectory(path, mode: 0o777) }
    root = isChanging || access(path, F_OK) == 0 || errno != ENOENT ? try OpenFolder(path) : nil
    (self.path, self.deletes) = (path, deletes)
    fullPath = FullPath.resolve(path) ?? path
    if isChanging, let root { try root.descriptor.lock(root.path, onWait: Waiting.forFolder) }
  }

  /// Why a path cannot be a file of the folder; nil if it can.
  static func problem(_ file: DrivePath) -> String? {
    if file.bytes.count > DrivePath.byteLimit { return "it has more than \(DrivePath.byteLimit) bytes" }
    if String(validating: file.bytes, as: UTF8.self) == nil { return "it is not UTF-8" }
    return file.diskProblem
      ?? (file.parts.contains { $0.starts(with: partName.utf8) }
        ? "it uses a name that is reserved for partial downloads" : nil)
  }

  // MARK: Opening

  /// Opens the folder of a file.
  ///
  /// - Parameter creating: whether to make what is missing.
  /// - Returns: nil when it is missing.
  func folder(of file: DrivePath, creating: Bool) throws -> OpenFolder? {
    guard let found = try approach(file.folder, creating: creating) else { return nil }
    if found.path == file.folder { return found.folder }
    let next = file.parts[found.path.parts.count].text
    guard try found.folder.status(next) != nil else { return nil }
    throw ToolError(
      .refused, "\(file) cannot be written: \(next) is not a folder in \(path)",
      hint: "remove the link or file that has that name"
        + (deletes ? "" : ", or pass --delete if the drive does not contain that link or file"))
  }

  /// Opens a folder, or else the nearest one above it that is there.
  func approach(_ wanted: DrivePath, creating: Bool = false) throws -> (path: DrivePath, folder: OpenFolder)? {
    guard let root else { return nil }
    var current = last.flatMap { wanted == $0.path || wanted.isBelow($0.path) ? $0 : nil } ?? (.root, root)
    for part in wanted.bytes[current.path.bytes.count...].split(separator: UInt8(ascii: "/")) {
      let (name, place) = (part.text, current.path.appending(part))
      if creating {
        try attempt("cannot make the folder \(root.place(place))") {
          try FileDescriptor.call(ignoring: [EEXIST]) { mkdirat(current.folder.descriptor.rawValue, name, 0o777) }
        }
      }
      do { current = (place, try current.folder.folder(name)) } catch let error as Errno {
        if [ENOENT, ENOTDIR, ELOOP].contains(error.rawValue) { break }
        throw ToolError.system("cannot open the folder \(root.place(place))", error.rawValue)
      }
    }
    last = current
    return current
  }

  /// What has the name of a file; nil when nothing does, or no folder leads there.
  func status(of file: DrivePath) throws -> stat? {
    guard Self.problem(file) == nil, let found = try approach(file.folder), found.path == file.folder else {
      return nil
    }
    return try found.folder.status(file.nameText)
  }

  /// Opens a regular file; nil when there is none that can be read.
  func reader(of file: DrivePath) throws -> FileReader? {
    guard try status(of: file)?.isRegular == true, let folder = try folder(of: file, creating: false) else {
      return nil
    }
    return try? FileReader(file.nameText, in: folder)
  }

  /// Refuses to replace or remove what a store needs. Doing so to a link leaves the file that it leads to alone.
  func checkChange(of file: DrivePath) throws {
    if try status(of: file)?.isLink != true { try OutputGuard.check(path + file.description) }
  }

  // MARK: Looking around

  /// The files and links at or below a path, as far as they can be in a drive.
  func files(at place: DrivePath, _ exclusions: Exclusions, withAnyName: Bool = false) throws -> [DrivePath] {
    guard let root else { return [] }
    var (found, folders) = ([DrivePath](), [DrivePath.root])
    while let folder = folders.popLast() {
      for name in try root.names(in: folder) ?? [] where !name.starts(with: Self.partName.utf8) {
        let member = folder.appending(name)
        guard member == place || member.isBelow(place) || place.isBelow(member) else { continue }
        guard Self.problem(member) == nil else {
          if withAnyName {
            found.append(member)
          } else {
            Messages.warning("not removing \(root.place(member)), because its name is not valid in a drive")
          }
          continue
        }
        guard let status = try root.status(member.relative), !exclusions.excludes(member, isFolder: !status.isRegular)
        else { continue }
        if status.isFolder { folders.append(member) } else if !place.isBelow(member) { found.append(member) }
      }
    }
    return found.sorted()
  }

  /// Removes the parts that killed runs have left in the folders of some files and above, except those that go on.
  ///
  /// - Parameter kept: absolute paths.
  func removeParts(near files: [DrivePath], except kept: Set<String>) throws {
    var folders: Set<DrivePath> = [.root]
    for file in files where Self.problem(file) == nil { Self.add(file.folder, to: &folders) }
    for place in folders.sorted() {
      guard let found = try approach(place), found.path == place else { continue }
      for name in try found.folder.names(in: .root) ?? [] where name.starts(with: Self.partName.utf8) {
        if !kept.contains(fullPath + place.appending(name).description) {
          unlinkat(found.folder.descriptor.rawValue, name[...].text, 0)
        }
      }
    }
  }

  private static func add(_ folder: DrivePath, to folders: inout Set<DrivePath>) {
    var folder = folder
    while folders.insert(folder).inserted { folder = folder.folder }
  }

  // MARK: Changing

  /// Removes a file, and folders that it leaves empty.
  func remove(_ file: DrivePath) throws {
    guard let folder = try folder(of: file, creating: false) else { return }
    try attempt("cannot remove \(path)\(file)") {
      try FileDescriptor.call(ignoring: [ENOENT]) { unlinkat(folder.descriptor.rawValue, file.nameText, 0) }
    }
    willSync(file)
    var empty = file.folder
    while empty != .root, let root, unlinkat(root.descriptor.rawValue, empty.relative, AT_REMOVEDIR) == 0 {
      empty = empty.folder
      last = nil
    }
  }

  /// Removes a folder that has the name of a file, as far as there are only folders in it.
  func removeEmptyFolders(at file: DrivePath) throws {
    guard try status(of: file)?.isFolder == true, let root else { return }
    for name in try root.names(in: file) ?? [] { try removeEmptyFolders(at: file.appending(name)) }
    guard let folder = try folder(of: file, creating: false) else { return }
    if unlinkat(folder.descriptor.rawValue, file.nameText, AT_REMOVEDIR) == 0 { willSync(file) }
  }

  /// Notes that the name of a file has to be on disk, with those of its folders.
  func willSync(_ file: DrivePath) { Self.add(file.folder, to: &unsynced) }

  func sync() throws {
    for place in unsynced.sorted() {
      guard let found = try approach(place), found.path == place else { continue }
      try attempt("cannot write the folder \(found.folder.path)") { try found.folder.descriptor.sync() }
    }
    unsynced = []
  }
}
