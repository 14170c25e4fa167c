import Glibc
import Synchronization

/// The timestamp before the messages of a daemon.
///
/// Messages carry no timestamp before ``begin()``: until a command serves, its messages are for the user who started
/// it. The systemd journal adds timestamps itself.
public enum LogTime {
  private static let isShown = Atomic<Bool>(false)

  /// Adds the time to all later messages, unless standard error is the journal.
  public static func begin() { isShown.store(!isJournal, ordering: .relaxed) }

  /// The time and a space, or an empty text.
  static var prefix: String { isShown.load(ordering: .relaxed) ? now() + " " : "" }

  public static func now() -> String { timeText(milliseconds: SystemClock.milliseconds()) }

  /// Whether standard error is the systemd journal: `JOURNAL_STREAM` holds the device and inode of its socket.
  private static var isJournal: Bool {
    var status = stat()
    guard let stream = System.environment("JOURNAL_STREAM"), fstat(2, &status) == 0 else { return false }
    return stream == "\(status.st_dev):\(status.st_ino)"
  }
}
