import ByteCoding
import Corestore
import Glibc
import JSON
import Pipelines
import RegistryCalls
import RegistryNode
import Synchronization
import SystemPackage
import ToolKit

/// The audit log of `--write-log`: a line of JSON for each call that writes, or would have.
///
/// A log that cannot be written does not stop the node. The log then reports a ``wait``, counts the lost lines in an
/// ``AuditGap``, and marks the gap as soon as the file takes a line again.
final class WriteLog: @unchecked Sendable {
  private struct State {
    var gap: AuditGap?
    /// Why the last attempt failed; nil if it succeeded.
    var failure: Errno?
  }

  private let file: AuditFile
  /// The folder of the store; nil for a server without one.
  private let directory: String?
  private let reporter: Reporter
  private let rights: Rights
  /// These need no lock: they come only through `RequestScheduler`, `CallRouter` and `HTTPHandler`, which check the
  /// thread.
  private var lines: [UInt8] = []
  /// Locked while the file is written.
  private let state: Mutex<State>
  /// Apart from `state`, so that a request for the status never waits for the disk.
  private let currentWait = Mutex<NodeWait?>(nil)

  /// Opens the log, and starts the thread that calls ``tend()``.
  init(_ path: String, store directory: String?, _ rights: Rights, _ reporter: Reporter) throws {
    file = AuditFile(path: path)
    self.directory = directory
    self.rights = rights
    self.reporter = reporter
    let gap = directory.flatMap { AuditGap(in: $0) }
    state = Mutex(State(gap: gap))
    try OutputGuard.check(path)
    do throws(Errno) { try file.append([]) } catch { throw ToolError.system("cannot write \(path)", error.rawValue) }
    if let directory {
      AuditLine.invite(in: directory)
      AuditGap.save(gap, in: directory)
    }
    tend()
    try WorkerThread.detach { [self] in
      while true {
        usleep(500_000)
        tend()
      }
    }
  }

  /// Tells a store that its node runs without an audit log.
  static func decline(in directory: String) {
    AuditLine.decline(in: directory)
    AuditGap.beginUnloggedRun(in: directory)
  }

  /// The problem for the node's health; nil while the log works. Can be read from any thread.
  var wait: NodeWait? { currentWait.withLock { $0 } }

  /// - Parameter result: `OK`, or the code of the failure.
  func add(_ caller: Fixed32, _ method: String, names: [JSON] = [], request: JSON? = nil, result: String) {
    var line = AuditLine(rights.last.rights.grants[caller], key: caller, method, names: names, result: result)
    line.object["request"] = request
    lines += line.bytes
  }

  /// Writes the lines that were added. If that fails, they are lost.
  func flush() {
    guard case let bytes = exchange(&lines, with: []), !bytes.isEmpty else { return }
    state.withLock { state in
      do throws(Errno) {
        try append(bytes, &state)
        note(nil, &state)
      } catch {
        state.gap = AuditGap(losing: bytes.count { $0 == 10 }, at: SystemClock.milliseconds(), after: state.gap)
        if let directory { AuditGap.save(state.gap, in: directory) }
        note(error, &state)
      }
    }
  }

  /// Marks a gap, takes the lines that other processes have left in the store, and checks that the file can be written.
  /// Lines in the store stay there until they are written.
  func tend() {
    state.withLock { state in
      do {
        if state.gap != nil { try append([], &state) }
        if let directory { try AuditLine.collect(in: directory) { try append($0, &state) } }
        try file.checkAccess()
        note(nil, &state)
      } catch {
        note(error as? Errno ?? .ioError, &state)
      }
    }
  }

  /// Appends lines, after the mark of the gap if there is one.
  private func append(_ bytes: [UInt8], _ state: inout State) throws(Errno) {
    let mark = state.gap?.mark(at: SystemClock.milliseconds()) ?? []
    try file.append(mark + bytes, mayBeTorn: state.gap != nil || state.failure != nil)
    guard let gap = state.gap.take() else { return }
    if let directory { AuditGap.save(nil, in: directory) }
    if let loss = gap.loss {
      reporter.problem("up to \(counted(loss.count, "write")) could not be recorded in the audit log \(file.path)")
    }
  }

  /// Reports the result of an attempt.
  private func note(_ failure: Errno?, _ state: inout State) {
    let wasFailing = exchange(&state.failure, with: failure) != nil
    guard let failure else {
      guard wasFailing else { return }
      currentWait.withLock { $0 = nil }
      return reporter.notice("the audit log works again", event: "recovered")
    }
    let cause = ToolError.system("cannot write \(file.path)", failure.rawValue).message
    let losses = state.gap?.loss.map { "; \(counted($0.count, "line is", "lines are")) lost so far" } ?? ""
    currentWait.withLock { $0 = NodeWait(.auditLog, "its audit log: \(SafeText.line(cause))\(losses)") }
    if !wasFailing { reporter.problem(cause) }
  }
}
