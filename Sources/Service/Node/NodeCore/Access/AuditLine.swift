import Basics
package import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto
package import JSON
package import RegistryCalls

/// A line of the audit log (docs/access.md).
///
/// Only the process that answers calls has that log. Other doors add their lines to the file `audit` of the store, from which
/// that process takes them. The file is there as long as the node has an audit log.
package struct AuditLine {
  private static let fileName = "/audit"
  /// What callers without a name may add between two looks of the node, so that strangers cannot fill its disk quickly.
  private static let strangersByteCount = 2 << 10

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

  /// Leaves the line for the node of a store, if that keeps an audit log.
  ///
  /// - Returns: false if it does, and will not get the line.
  @discardableResult
  package func leave(in directory: String) -> Bool {
    let file = open(directory + Self.fileName, O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
    guard file >= 0 else { return errno == ENOENT }
    defer { close(file) }
    // A process that was stopped with the lock must not stop the node.
    _ = (0..<50).first { _ in flock(file, LOCK_SH | LOCK_NB) == 0 || usleep(1_000) != 0 }
    var (bytes, size) = (bytes, Int(lseek(file, 0, SEEK_END)))
    if !isNamed, size + bytes.count > Self.strangersByteCount {
      guard size < Self.strangersByteCount else { return false }
      let notice = AuditLine(nil, key: nil, "", result: "LINES_LEFT_OUT").bytes
      // Blanks before it take the file past the limit.
      bytes = [UInt8](repeating: 32, count: max(0, Self.strangersByteCount - size - notice.count)) + notice
    }
    return write(file, bytes, bytes.count) == bytes.count
  }

  /// Lets other doors leave lines from now on.
  package static func invite(in directory: String) {
    close(open(directory + fileName, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0o600))
    StoreOwner.handOver(directory + fileName)
  }

  /// Ends that, unless lines still wait.
  package static func decline(in directory: String) {
    var status = stat()
    if stat(directory + fileName, &status) == 0, status.st_size == 0 { unlink(directory + fileName) }
  }

  /// Gives `keep` the lines that wait, and removes them unless it throws.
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
