import Corestore
import Glibc
import StoreToolKit
import ToolKit

/// The mark of a store that a `start` has just created, and may still take back.
///
/// `init` and `run` show the keys of a store, and the store has the only secrets of those keys. So these commands remove the
/// mark before they show anything, and a start removes only a store that still has its mark.
struct TentativeStore {
  let directory: String

  private var path: String { directory + "/node.tentative" }

  var isMarked: Bool { access(path, F_OK) == 0 }

  /// If the mark cannot be written, the store stays.
  func mark() { mknod(path, S_IFREG | 0o600, 0) }

  func unmark() { unlink(path) }

  /// Opens or creates a store, so that no start takes it back any more.
  static func claim(_ location: StoreLocation) throws -> Corestore {
    let tentative = TentativeStore(directory: try location.resolve().path)
    while true {
      let store = try location.open(create: true)
      let wasTakenBack = tentative.whileLocked {
        tentative.unmark()
        return access(tentative.directory + "/" + SQLiteStorage.fileName, F_OK) != 0 && errno == ENOENT
      }
      if !wasTakenBack { return store }
    }
  }

  /// Keeps a claim apart from the removal of the store. Where folders cannot be locked, only the mark protects the store.
  func whileLocked<Result>(_ body: () -> Result) -> Result {
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard folder >= 0 else { return body() }
    defer { close(folder) }
    while flock(folder, LOCK_EX) != 0, errno == EINTR {}
    return body()
  }
}
