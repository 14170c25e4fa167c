import Basics
import Glibc
import RegistryNode

/// Looks for the file `damage`, which `snapshots check` leaves in a backup folder and a complete snapshot removes.
/// Times are those of the event loop.
struct DamageWatch {
  private static let intervalMilliseconds = TimeScale.scaled(UInt64(3_000))

  /// What the file said at the last look; nil if it was not there.
  private(set) var finding: String?
  /// The look that is under way. It has a thread of its own, since a mount may hang.
  private var look: JobRun?
  private var lookTime: UInt64 = 0
  /// How many snapshots the file has outlasted, and when to try the next.
  private var attemptCount: UInt64 = 0
  private var retryTime: UInt64 = 0

  /// - Returns: the finding, if it is new.
  mutating func tick(in folder: String, at now: UInt64) -> String? {
    let before = finding
    if let outcome = look?.outcome {
      (finding, look) = (outcome.failure, nil)
      if finding == nil { (attemptCount, retryTime) = (0, 0) }
    }
    if look == nil, now >= lookTime {
      (look, lookTime) = (JobRun { JobResult(failure: Self.read(folder + "/damage")) }, now + Self.intervalMilliseconds)
    }
    return finding == before ? nil : finding
  }

  func isBackupDue(at now: UInt64) -> Bool { finding != nil && now >= retryTime }

  /// Notes a complete snapshot. If the file outlasts it, the next one waits as after a failure.
  mutating func noteSnapshot(at now: UInt64) {
    // A look that began earlier may still have seen the file.
    (look, lookTime) = (nil, 0)
    retryTime = now + JobRecord.pause(afterFailures: attemptCount)
    attemptCount += 1
  }

  private static func read(_ path: String) -> String? {
    var status = stat()
    guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
    let line = (readStateFile(path) ?? []).prefix { $0 != 10 }
    return line.isEmpty ? "`snapshots check` shows the details" : SafeText.line(String(decoding: line, as: UTF8.self))
  }
}
