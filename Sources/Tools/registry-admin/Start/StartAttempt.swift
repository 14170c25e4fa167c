import Autobase
import Corestore
import Glibc
import Hypercore
import NodeToolKit
import RegistryNode
import StoreToolKit
import ToolKit

/// One `start` on a store. It keeps other starts waiting, and if it fails, it takes back a store that it has created.
final class StartAttempt {
  /// Whether the node uses an invitation. Members of a cluster may then know its keys, so its store must stay.
  var isJoining = false

  /// The length of the node's log before the node was launched, if this attempt has created the database.
  private var lengthAtLaunch: UInt64?
  private var hasLaunched = false
  /// Whether ``openStore()`` has created the store.
  private var hasCreatedStore = false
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
  init(_ location: StoreLocation, directory: String, _ patience: inout WaitDeadline) throws {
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
      while flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK {
        guard patience.wait() else {
          close(descriptor)
          throw ToolError(
            .temporary, "another start command is still waiting for the node of \(directory)",
            hint: "see the node's log file \(log.path)")
        }
      }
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

  deinit {
    tentative.unmark()
    close(lock)
  }

  /// Opens the store, and notes whether this attempt creates it.
  func openStore() throws -> Corestore {
    // The mark comes first, so a command that creates the store at the same moment finds the mark and removes it.
    tentative.mark()
    hasCreatedStore = !hasStore
    return try location.open(create: true)
  }

  /// Notes that the node is about to run.
  func willLaunch() throws {
    hasLaunched = true
    guard hasCreatedStore else { return }
    lengthAtLaunch = try location.readDatabase { try RegistryNode($0).base.local?.length } ?? nil
  }

  /// Removes what this attempt has created, unless somebody else may have used it.
  func takeBack() {
    tentative.whileLocked {
      let mayRemove = hasCreatedStore ? tentative.isMarked && isUnused : !hasStore
      if mayRemove, NodeLock.holder(directory: directory) == nil { removeOwnFiles() }
    }
  }

  private func removeOwnFiles() {
    let own = (Folder.names(in: directory) ?? []).filter { name in
      let isOfNode = Self.ownNames.contains(name) || Self.ownPrefixes.contains(where: name.hasPrefix)
      let isOfOtherStore = !hasCreatedStore && Self.isOfStore(name)
      return isOfNode && !isOfOtherStore && !oldNames.contains(name)
    }
    tentative.unmark()
    // The log is the lock, so it goes last.
    let log = NodeLog(directory: directory).path
    let paths = own.map { directory + "/" + $0 }
    for path in paths.filter({ $0 != log }) + paths.filter({ $0 == log }) { Folder.remove(path) }
    for folder in newFolders { rmdir(folder) }
    if own.contains("store.db") {
      Messages.note(
        "the node did not start, so the empty store that was just created for it in \(directory) has been removed")
    }
  }

  private var tentative: TentativeStore { TentativeStore(directory: directory) }

  /// A folder that cannot be read may have a store.
  private var hasStore: Bool { Folder.names(in: directory)?.contains(where: Self.isOfStore) ?? true }

  private static func isOfStore(_ name: String) -> Bool { name == "secrets" || name.hasPrefix("store.db") }

  /// Whether the store holds nothing, or only a database that this attempt has created and that nobody has written to.
  private var isUnused: Bool {
    guard access(directory + "/store.db", F_OK) == 0 else { return true }
    // A store that cannot be read stays.
    guard !isJoining, let store = try? location.open(isReadOnly: true) else { return false }
    let isUnused = try? store.read {
      guard try RegistryNode.baseKey(in: store) != nil else { return try store.cores().isEmpty }
      let node = try RegistryNode(store)
      // The node was to join by `--base`, and has neither fetched nor shown anything.
      let isBlank =
        !hasLaunched && node.localKey != node.base.key && node.base.local?.length == 0 && node.base.info.members == 0
      let isUnchanged = node.localKey == node.base.key && node.base.local?.length == lengthAtLaunch
      return try (isBlank || isUnchanged) && !node.hasOtherLogs()
    }
    return isUnused == true
  }
}
