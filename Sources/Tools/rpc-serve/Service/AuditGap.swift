import Corestore
import Glibc
import JSON
import RegistryCalls
import RegistryNode
import ToolKit

/// A time for which the audit log lacks lines, and whose mark is not in the log yet. Times are in milliseconds.
struct AuditGap {
  let start: UInt64
  /// When the last line was lost, and how many were. Nil if the node has run without its audit log, since nobody has
  /// counted then.
  private(set) var loss: (end: UInt64, count: Int)?

  /// A gap that begins when the node starts without its audit log.
  init(unloggedSince start: UInt64) { self.start = start }

  /// - Parameter earlier: a gap that is not marked yet, and that these lines extend.
  init(losing count: Int, at now: UInt64, after earlier: AuditGap?) {
    guard let earlier else {
      start = now
      loss = (now, count)
      return
    }
    start = earlier.start
    loss = earlier.loss.map { (now, $0.count + count) }
  }

  /// The line that marks the gap.
  func mark(at now: UInt64) -> [UInt8] {
    var line = AuditLine(nil, key: nil, "", result: "GAP")
    line.object["from"] = .string(timeText(milliseconds: start))
    line.object["to"] = .string(timeText(milliseconds: loss?.end ?? now))
    line.object["count"] = loss.map { JSON.integer(Int64($0.count)) } ?? JSON.null
    return line.bytes
  }
}

/// The file `audit.gap` of a store carries a gap over a restart. It has the numbers `start [end count]`, or none.
///
/// A full disk is the usual cause of a gap. So the file is created beforehand, padded with spaces, and then only
/// overwritten in place.
extension AuditGap {
  private static let fileName = "/audit.gap"
  private static let fileSize = 64

  /// Nil if the store knows of no gap.
  init?(in directory: String) {
    let text = String(decoding: readStateFile(directory + Self.fileName) ?? [], as: UTF8.self)
    let numbers = text.split(whereSeparator: \.isWhitespace).compactMap { UInt64($0) }
    guard let first = numbers.first, numbers.allSatisfy({ $0 < 1 << 48 }) else { return nil }
    start = first
    loss = numbers.count == 3 ? (numbers[1], Int(numbers[2])) : nil
  }

  /// A failure is ignored: the running node still has the gap, and must keep serving.
  static func save(_ gap: AuditGap?, in directory: String) {
    let path = directory + fileName
    let file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0o600)
    guard file >= 0 else { return }
    defer { close(file) }
    StoreOwner.handOver(path)
    var text = gap.map { "\($0.start)" } ?? ""
    if let loss = gap?.loss { text += " \(loss.end) \(loss.count)" }
    let bytes = Array(text.utf8) + [UInt8](repeating: 32, count: max(0, fileSize - text.utf8.count))
    _ = pwrite(file, bytes, bytes.count, 0)
  }

  /// Call this when a node starts without an audit log. If the node has had one, a later log will mark this time.
  static func beginUnloggedRun(in directory: String) {
    guard access(directory + fileName, F_OK) == 0 else { return }
    save(AuditGap(unloggedSince: AuditGap(in: directory)?.start ?? SystemClock.milliseconds()), in: directory)
  }
}
