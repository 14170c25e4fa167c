import Basics
package import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto
package import JSON
package import RegistryCalls

/// A line of the audit log (docs/reference/access.md).
///
/// Only the process that answers calls writes the audit log. Commands and HTTP handlers append their lines to the spool
/// file `audit` in the store, which that process drains. The spool file exists while the node has an audit log.
package struct AuditLine {
  private static let fileName = "/audit"
  /// The size of the spool file up to which anonymous callers may add lines, so that they cannot fill the disk quickly.
  private static let anonymousByteLimit = 2 << 10

  package var object: JSONObject
  private let isNamed: Bool

  /// - Parameter result: `OK`, `STARTED`, or the code of the failure.
  package init(_ grant: Grant?, key: Fixed32?, _ method: String, names: [JSON] = [], result: String) {
    var seen: Set<[UInt8]> = []
    isNamed = grant != nil
    object = JSONObject([
      ("time", .string(timeText(milliseconds: SystemClock.milliseconds()))),
      ("caller", grant.flatMap { $0.name.isEmpty ? nil : .string($0.name) } ?? .null),
      ("key", (grant?.isOfToken == true ? nil : key).map { .string(KeyIdentifier.encode($0)) } ?? .null),
      ("method", .string(method)), ("names", .array(names.filter { seen.insert($0.utf8()).inserted })),
      ("result", .string(result)),
    ])
  }

  package var bytes: [UInt8] { JSON.object(object).utf8() + [10] }

  /// Appends the line to the spool file of a store, if its node keeps an audit log.
  ///
  /// - Returns: false if the node keeps an audit log and will not get the line.
  @discardableResult
  package func leave(in directory: String) -> Bool {
    let file = open(directory + Self.fileName, O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
    guard file >= 0 else { return errno == ENOENT }
    defer { close(file) }
    // Wait for the lock only briefly: a suspended process that holds it must not block the node.
    _ = (0..<50).first { _ in flock(file, LOCK_SH | LOCK_NB) == 0 || usleep(1_000) != 0 }
    var (bytes, size) = (bytes, Int(lseek(file, 0, SEEK_END)))
    if !isNamed, size + bytes.count > Self.anonymousByteLimit {
      guard size < Self.anonymousByteLimit else { return false }
      let notice = AuditLine(nil, key: nil, "", result: "LINES_LEFT_OUT").bytes
      // Pad the notice with spaces, so that the file reaches the limit and the notice is written only once.
      bytes = [UInt8](repeating: 32, count: max(0, Self.anonymousByteLimit - size - notice.count)) + notice
    }
    return write(file, bytes, bytes.count) == bytes.count
  }

  /// Creates the spool file, which turns ``leave(in:)`` on.
  package static func invite(in directory: String) {
    close(open(directory + fileName, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0o600))
    StoreOwner.handOver(directory + fileName)
  }

  /// Removes the spool file, unless it still holds lines.
  package static func decline(in directory: String) {
    var status = stat()
    if stat(directory + fileName, &status) == 0, status.st_size == 0 { unlink(directory + fileName) }
  }

  /// Passes the lines of the spool file to `keep`, and empties the file unless `keep` throws.
  package static func collect(in directory: String, _ keep: ([UInt8]) throws -> Void) rethrows {
    let file = open(directory + fileName, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
    guard file >= 0 else { return }
    defer { close(file) }
    guard lseek(file, 0, SEEK_END) > 0, flock(file, LOCK_EX | LOCK_NB) == 0 else { return }
    var bytes = [UInt8](repeating: 0, count: max(0, Int(lseek(file, 0, SEEK_END))))
    guard pread(file, &bytes, bytes.count, 0) == bytes.count else { return }
    try keep(bytes.split(separator: 10).flatMap { $0.drop { $0 == 32 } + [10] })
    _ = ftruncate(file, 0)
  }
}
