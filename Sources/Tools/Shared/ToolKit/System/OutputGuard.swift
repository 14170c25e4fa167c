internal import CStatx
import Glibc
import Remedies
import Synchronization

/// Keeps a tool from overwriting its own input, the files of any store, and those in which its store has left blocks.
///
/// Code that opens a file or store named by the user registers it here; code that writes to a path named by the user
/// checks it here. Files are compared by device and inode, so links and other spellings of a path do not matter.
public enum OutputGuard {
  private struct Known {
    /// The input files, with the times at which they were made. After one is removed, a new file can get its inode.
    var inputs: [FileIdentity: Int64] = [:]
    var stores: Set<String> = []
    /// List the files outside of a store that it cannot do without. Few commands need to know, so each runs late.
    var finders: [@Sendable () -> [String]] = []
    var onlyCopies: Set<FileIdentity> = []
  }

  private static let known = Mutex(Known())
  private static let output: Int32 = 1

  /// Registers an input file, which no output may replace from then on.
  ///
  /// - Throws: ``ToolError`` with status ``ExitStatus/refused`` when standard output is that file.
  public static func willRead(_ path: String) throws(ToolError) {
    guard path != "-", let file = FileIdentity(path: path) else { return }
    if file == FileIdentity(regular: output) { throw inputError("standard output") }
    known.withLock { $0.inputs[file] = hypertools_birth_time(path) }
  }

  /// Registers the folder of a store that this process uses.
  ///
  /// - Throws: ``ToolError`` with status ``ExitStatus/refused`` when standard output is a file of that store.
  public static func willUse(store folder: String) throws(ToolError) {
    known.withLock { _ = $0.stores.insert(folder) }
    if let file = FileIdentity(regular: output), StoreFiles.contains(file, in: folder) {
      throw storeError("standard output", folder)
    }
  }

  /// Registers files that may have the only copy of blocks.
  package static func protect(_ paths: @escaping @Sendable () -> [String]) {
    known.withLock { $0.finders.append(paths) }
  }

  package static func isOnlyCopy(_ file: FileIdentity) -> Bool {
    known.withLock { known in
      while let find = known.finders.popLast() {
        known.onlyCopies.formUnion(find().compactMap { FileIdentity(path: $0) })
      }
      return known.onlyCopies.contains(file)
    }
  }

  /// Whether a folder is a store, whose files include secret keys. Opens none of them.
  public static func isStore(_ folder: String) -> Bool {
    if access("\(folder)/secrets/seed", F_OK) == 0 { return true }
    guard let place = FileIdentity(path: folder) else { return false }
    return known.withLock { $0.stores }.contains { FileIdentity(path: $0) == place }
  }

  /// Refuses an output path that holds an input file or a file of a store.
  ///
  /// - Throws: ``ToolError`` with status ``ExitStatus/refused``.
  public static func check(_ path: String) throws(ToolError) { try check(FilePlace.target(of: path), path) }

  /// The same for a path whose links are resolved; messages call it `path`.
  static func check(_ target: String, _ path: String) throws(ToolError) {
    if let store = StoreFiles.store(of: target) { throw storeError(path, store) }
    guard let file = FileIdentity(path: target) else { return }
    let (inputTime, stores) = known.withLock { ($0.inputs[file], $0.stores) }
    if let inputTime, inputTime == hypertools_birth_time(target) { throw inputError(path) }
    if let store = stores.first(where: { StoreFiles.contains(file, in: $0) }) { throw storeError(path, store) }
    if isOnlyCopy(file) { throw onlyCopyError(path) }
    if StoreFiles.isDatabase(target) { throw storeError(path, nil) }
  }

  /// Refuses a standard output that is a file of a store, or the same file as standard input.
  static func checkStandardOutput() throws(ToolError) {
    guard let file = FileIdentity(regular: output) else { return }
    if file == FileIdentity(regular: 0), hasInput { throw inputError("standard output") }
    if let store = StoreFiles.store(of: try FilePlace.target(of: "/proc/self/fd/\(output)")) {
      throw storeError("standard output", store)
    }
  }

  /// Whether standard input is a file with unread bytes. A service may use one file for its standard input and its
  /// messages without reading anything.
  private static var hasInput: Bool {
    var status = stat()
    return fstat(0, &status) == 0 && lseek(0, 0, SEEK_CUR) < status.st_size
  }

  private static func onlyCopyError(_ name: String) -> ToolError {
    ToolError(
      .refused,
      "refusing to write to \(name): a drive imported this file with --in-place, and may have no other copy of it",
      hints: [
        "write to another path, or first copy the file into the store with "
          + "\(here: "hc-drive import FOLDER DRIVE") without --in-place",
        "\(here: "hc-drive free DRIVE") deletes the files that only earlier versions of the drive use",
      ])
  }

  private static func inputError(_ name: String) -> ToolError {
    ToolError(
      .refused, "refusing to write to \(name), because the command also reads that file as its input",
      hint: "write to another file, then replace the input with `mv`")
  }

  private static func storeError(_ name: String, _ store: String?) -> ToolError {
    ToolError(
      .refused,
      "refusing to write to \(name), because it is an internal file of "
        + "\(store.map { "the store \($0)" } ?? "a store")",
      hint: "write to another file; if you really want to replace the store's "
        + "file, then move the new file over it with `mv`")
  }
}
