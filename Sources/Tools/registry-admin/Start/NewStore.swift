import Autobase
import Corestore
import Glibc
import Hypercore
import NodeToolKit
import RegistryNode
import ToolKit

/// The files that a first `start` adds to a folder, so that a start that fails can take its new database back.
struct NewStore {
  private let location: StoreLocation
  private let directory: String
  /// The names that were in the folder before the start; nil if there was no folder.
  private let oldNames: [String]?

  private static let ownNames: Set = [
    "secrets", "notify", "reserve", "audit", "index", "jobs", "conflict-index", "scrub",
  ]
  private static let ownPrefixes = ["store.db", "node."]

  /// Nil if the folder has logs or keys already, which are not the start's to remove.
  init?(_ location: StoreLocation, directory: String) {
    self.location = location
    self.directory = directory
    oldNames = Folder.names(in: directory)
    if oldNames?.contains(where: { $0 == "secrets" || $0.hasPrefix("store.db") }) == true { return nil }
  }

  /// The length of the node's log if the node has created its database; nil if the node has joined a database.
  func founderLength() throws -> UInt64? {
    let length: UInt64?? = try location.readDatabase { store in
      let base = try RegistryNode(store).base
      return base.local?.key == base.key ? base.local?.length : nil
    }
    return length ?? nil
  }

  /// Removes the store, unless somebody has used it. A node that has joined keeps its store, since the members may know its keys.
  ///
  /// - Parameter length: the ``founderLength()`` before the node was started.
  func remove(ifStillAt length: UInt64?) {
    // A store that cannot be read stays.
    guard let length, NodeLock.holder(directory: directory) == nil, (try? founderLength()) == length else { return }
    for name in Folder.names(in: directory) ?? [] where oldNames?.contains(name) != true {
      if Self.ownNames.contains(name) || Self.ownPrefixes.contains(where: name.hasPrefix) {
        Folder.remove(directory + "/" + name)
      }
    }
    if oldNames == nil { rmdir(directory) }
  }
}
