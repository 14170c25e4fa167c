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

  /// The time in UTC to the millisecond, as in RFC 3339: `2026-05-04T03:02:01.000Z`.
  public static func now() -> String {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return text(time)
  }

  package static func text(milliseconds: UInt64) -> String {
    text(timespec(tv_sec: Int(milliseconds / 1_000), tv_nsec: Int(milliseconds % 1_000) * 1_000_000))
  }

  static func text(_ time: timespec) -> String {
    var seconds = time.tv_sec
    var parts = tm()
    gmtime_r(&seconds, &parts)
    func digits(_ number: Int, _ count: Int) -> String {
      let text = String(number)
      return String(repeating: "0", count: max(0, count - text.utf8.count)) + text
    }
    let date = [(Int(parts.tm_year) + 1900, 4), (Int(parts.tm_mon) + 1, 2), (Int(parts.tm_mday), 2)]
    let clock = [parts.tm_hour, parts.tm_min, parts.tm_sec].map { digits(Int($0), 2) }
    return date.map { digits($0.0, $0.1) }.joined(separator: "-") + "T" + clock.joined(separator: ":")
      + "." + digits(time.tv_nsec / 1_000_000, 3) + "Z"
  }

  /// Whether standard error is the systemd journal: `JOURNAL_STREAM` holds the device and inode of its socket.
  private static var isJournal: Bool {
    var status = stat()
    guard let stream = System.environment("JOURNAL_STREAM"), fstat(2, &status) == 0 else { return false }
    return stream == "\(status.st_dev):\(status.st_ino)"
  }
}
