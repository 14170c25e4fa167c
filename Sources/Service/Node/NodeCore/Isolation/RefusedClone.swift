import Glibc

/// The node of a store has stopped because another node ran with its keys. A marker file keeps it stopped: if a
/// supervisor restarted it, peers would accept it during the other node's next pause.
package struct RefusedClone: Error, CustomStringConvertible {
  package let directory: String

  package init(directory: String) { self.directory = directory }

  private var path: String { directory + "/node.refused" }

  package var isNoted: Bool { access(path, F_OK) == 0 }

  package func note() {
    guard case let file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600), file >= 0 else { return }
    fsync(file)
    close(file)
  }

  /// Removes the marker file.
  ///
  /// - Returns: false with `errno` if the file stays.
  package func forget() -> Bool { unlink(path) == 0 || errno == ENOENT }

  package var description: String {
    "this node was refused, because another one ran with the same keys: one of their disks is a clone"
  }
}
