import Corestore
import Glibc

/// A file in the store by which the hub tells `status`, which may run in another process, what is wrong with its
/// mirrors.
package enum UpstreamNote: String {
  /// The upstream fails, so the hub serves stale commits.
  case stale = "/upstream.note"
  /// The mirrors have reached `--upstream-keep`, and the hub cannot evict enough of them.
  case full = "/upstream.full"

  /// How long a note is valid. It must expire, since only a client's request finds out that the upstream is back.
  private static let lifetimeSeconds = 3_600

  /// Writes the note, or removes it if `text` is nil.
  package func leave(_ text: String?, in store: String) {
    unlink(store + rawValue)
    guard let text, case let file = open(store + rawValue, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600),
      file >= 0
    else { return }
    _ = write(file, text, text.utf8.count)
    close(file)
  }

  func wait(in store: String) -> NodeWait? {
    let oldest = Int(SystemClock.milliseconds() / 1_000) - Self.lifetimeSeconds
    guard let bytes = readStateFile(store + rawValue, writtenAfter: oldest), !bytes.isEmpty else { return nil }
    return NodeWait(.upstream, String(decoding: bytes, as: UTF8.self))
  }
}
