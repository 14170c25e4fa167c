import Basics
import ByteCoding
import RegistryNode

/// The results of a scheduled job, and the rules for when it is due, retried and reported. Times are in milliseconds
/// since 1970.
struct JobRecord: Equatable {
  static let day: UInt64 = 86_400_000
  /// A clock that is set back by less than this repeats no run.
  private static let tolerance: UInt64 = 300_000

  /// What the results are about.
  let subject: String
  /// From when on the first run could have succeeded.
  var since: UInt64
  /// When the last successful run began.
  private(set) var successTime: UInt64?
  /// The failures since then, and the cause of the last.
  private(set) var failureCount: UInt64 = 0
  private(set) var failure = ""
  private(set) var warnings: [String] = []
  /// When not to retry. It is not stored, so an operator can retry at once by a restart.
  private var pause: Range<UInt64> = 0..<0

  init(subject: String, since: UInt64) { (self.subject, self.since) = (subject, since) }

  mutating func note(_ result: JobResult, begunAt start: UInt64, at time: UInt64) {
    (failure, warnings) = (result.failure ?? "", result.warnings)
    guard result.failure != nil else {
      let rest = result.isHeldBack ? Self.pause(afterFailures: 2) : 0
      return (successTime, failureCount, pause) = (start, 0, rest == 0 ? 0..<0 : time..<time + rest)
    }
    // The pauses grow quickly, since each failed backup may leave an incomplete snapshot. A check of the folder does not.
    if result.isFolderUnusable { failureCount = 0 }
    pause = time..<time + Self.pause(afterFailures: failureCount)
    failureCount += 1
  }

  /// How long to wait after a failure that follows `count` others.
  static func pause(afterFailures count: UInt64) -> UInt64 { TimeScale.scaled(UInt64(60_000) << (2 * min(count, 4))) }

  func isPaused(at time: UInt64) -> Bool { pause.contains(time) }

  func isDailyRunDue(at time: UInt64) -> Bool {
    guard let successTime, failureCount == 0 else { return true }
    return time >= successTime + Self.day || time + Self.tolerance < successTime
  }

  func isDailyRunOverdue(at time: UInt64) -> Bool {
    successTime == nil && failureCount > 0 || time > (successTime ?? since) + LastBackup.overdueMilliseconds
  }

  func status(at time: UInt64) -> JobStatus {
    var status = JobStatus()
    (status.time, status.age) = (successTime, successTime.map { time - min(time, $0) })
    (status.failure, status.needsOperator) = (failureCount > 0 ? failure : nil, failureCount >= 3)
    status.warnings = warnings
    return status
  }
}

extension JobRecord: CompactCodable {
  func encode(into writer: inout Writer) {
    for text in [subject, failure] { writer.string(text) }
    for number in [since, failureCount, successTime ?? 0, UInt64(warnings.count)] { writer.uint(number) }
    for text in warnings { writer.string(text) }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    (subject, failure, since, failureCount) = try (reader.string(), reader.string(), reader.uint(), reader.uint())
    if case let time = try reader.uint(), time > 0 { successTime = time }
    for _ in 0..<(try reader.count()) { warnings.append(try reader.string()) }
  }
}
