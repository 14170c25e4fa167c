import Autobase
import Corestore
import Glibc
import Hypercore
import NodeToolKit
import RegistryNode
import ToolKit

/// One `start` on a store. It keeps other starts waiting, and if it fails, it takes back a store that it has created.
final class StartAttempt {
  /// How far the start has come, which decides whether a new store can still be removed.
  enum Progress {
    /// No other process knows of the store.
    case unused
    /// The node may have run. The number is the length of its log before that, if the node has created its database.
    case launched(founderLength: UInt64?)
    /// Members of a cluster may know the node's keys.
    case joining
  }

  var progress = Progress.unused

  private let location: StoreLocation
  private let directory: String
  private let lock: Int32
  /// The folders that this attempt has created, the innermost first.
  private let newFolders: [String]
  /// The names that were in the store's folder before.
  private let oldNames: [String]

  private static let ownNames: Set = [
    "secrets", "notify", "reserve", "audit", "index", "jobs", "conflict-index", "scrub",
  ]
  private static let ownPrefixes = ["store.db", "node."]

  /// Waits until no other start works on the store. So of two starts at once, the second finds the node of the first.
  ///
  /// - Parameter directory: the absolute path of the store.
  init(_ location: StoreLocation, directory: String) throws {
    self.location = location
    self.directory = directory
    let log = NodeLog(directory: directory)
    while true {
      let ancestors = sequence(first: directory) { $0 == "/" ? nil : Folder.parent(of: $0) }
      let missing = Array(ancestors.prefix { access($0, F_OK) != 0 && errno == ENOENT })
      let hadLog = access(log.path, F_OK) == 0
      try SQLiteStorage.makeDirectory(directory, mode: 0o700)
      let descriptor: Int32
      do { descriptor = try log.open() } catch {
        // A start that has just failed may have removed the folder.
        if access(directory, F_OK) != 0, errno == ENOENT { continue }
        for folder in missing { rmdir(folder) }
        throw error
      }
      flock(descriptor, LOCK_EX)
      var status = stat()
      guard fstat(descriptor, &status) != 0 || status.st_nlink > 0 else {
        // The start before this one has failed, and has removed the file.
        close(descriptor)
        continue
      }
      lock = descriptor
      newFolders = missing
      oldNames = (Folder.names(in: directory) ?? []).filter { hadLog || directory + "/" + $0 != log.path }
      return
    }
  }

  deinit { close(lock) }

  /// Notes that the node is about to run.
  func willLaunch() throws {
    guard case .unused = progress, isNewStore else { return }
    progress = .launched(founderLength: try founderLength())
  }

  /// Removes what this attempt has created, unless somebody else may have used it.
  func takeBack() {
    guard isNewStore, NodeLock.holder(directory: directory) == nil, isUnused else { return }
    let own = (Folder.names(in: directory) ?? []).filter { name in
      !oldNames.contains(name) && (Self.ownNames.contains(name) || Self.ownPrefixes.contains(where: name.hasPrefix))
    }
    // The log is the lock, so it goes last.
    let log = NodeLog(directory: directory).path
    let paths = own.map { directory + "/" + $0 }
    for path in paths.filter({ $0 != log }) + paths.filter({ $0 == log }) { Folder.remove(path) }
    for folder in newFolders { rmdir(folder) }
  }

  private var isNewStore: Bool { !oldNames.contains { $0 == "secrets" || $0.hasPrefix("store.db") } }

  private var isUnused: Bool {
    // A store that cannot be read stays.
    switch progress {
    case .unused: true
    case .launched(nil): (try? location.hasDatabase()) == false
    case .launched(let length?): (try? founderLength()) == length
    case .joining: access(directory + "/store.db", F_OK) != 0
    }
  }

  private func founderLength() throws -> UInt64? {
    let length: UInt64?? = try location.readDatabase { store in
      let base = try RegistryNode(store).base
      return base.local?.key == base.key ? base.local?.length : nil
    }
    return length ?? nil
  }
}
