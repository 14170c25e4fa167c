import Glibc

/// The refusal of a store's node, which has stopped because another node ran with its keys.
///
/// A marker file keeps the refused node stopped. If a supervisor restarted that node, peers would accept it during the other
/// node's next pause.
package struct RefusedClone: Error, CustomStringConvertible {
  /// The folder of the store.
  package let directory: String

  package init(directory: String) { self.directory = directory }

  private var path: String { directory + "/node.refused" }

  /// Whether the store has the marker file.
  package var isNoted: Bool { access(path, F_OK) == 0 }

  /// Creates the marker file. If that fails, the running node stops all the same, but nothing keeps it from a restart.
  package func note() {
    let file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
    guard file >= 0 else { return }
    fsync(file)
    close(file)
    // The file's name survives a power cut only once the folder is synced, too.
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard folder >= 0 else { return }
    fsync(folder)
    close(folder)
  }

  /// Removes the marker file.
  ///
  /// - Returns: false with `errno` if the file stays.
  package func forget() -> Bool { unlink(path) == 0 || errno == ENOENT }

  package var description: String {
    "this node was refused, because another node was running with the same keys: one of the two disks is a clone"
  }
}
