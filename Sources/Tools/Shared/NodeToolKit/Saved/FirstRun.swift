import Corestore
import Glibc

/// What a launcher should know about a store whose node has not served yet. An empty file in the store says so.
package enum FirstRun: String {
  /// A `start` has created the database, and may have failed afterwards.
  case created
  /// The store is restored or adopted.
  case copied

  private func path(in directory: String) -> String { directory + "/node." + rawValue }

  /// Without the file, the next start only lacks a remark, so a failure does not matter.
  package func note(in directory: String) {
    close(open(path(in: directory), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600))
    StoreOwner.handOver(path(in: directory))
  }

  package func isNoted(in directory: String) -> Bool { access(path(in: directory), F_OK) == 0 }

  func end(in directory: String) { unlink(path(in: directory)) }
}
