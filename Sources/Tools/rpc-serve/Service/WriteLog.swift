import ByteCoding
import Glibc
import JSON
import Pipelines
import RegistryCalls
import RegistryNode
import SystemPackage
import ToolKit

/// The audit log of `--write-log`: a line of JSON for each call that writes, or would have.
///
/// It needs no lock: lines come only through `RequestScheduler`, `CallRouter` and `HTTPHandler`, which check the
/// thread.
final class WriteLog {
  private let path: String
  private let reporter: Reporter
  private let rights: Rights
  private var lines: [UInt8] = []
  private var lostCount = 0

  init(_ path: String, _ rights: Rights, _ reporter: Reporter) throws(ToolError) {
    (self.path, self.rights, self.reporter) = (path, rights, reporter)
    try OutputGuard.check(path)
    do { try Self.append([], to: path) } catch { throw .system("cannot write \(path)", error.rawValue) }
  }

  /// - Parameter result: `OK`, or the code of the failure.
  func add(_ caller: Fixed32, _ method: String, names: [JSON] = [], request: JSON? = nil, result: String) {
    var line = AuditLine(rights.last.rights.grants[caller], key: caller, method, names: names, result: result)
    line.object["request"] = request
    lines += line.bytes
  }

  /// Takes the lines that other doors leave in a store, from now on and on a thread of its own.
  func collect(from directory: String) throws {
    AuditLine.invite(in: directory)
    try WorkerThread.detach { [path] in
      while true {
        Self.collect(from: directory, to: path)
        usleep(500_000)
      }
    }
  }

  /// What cannot be written stays in the store.
  static func collect(from directory: String, to path: String) {
    try? AuditLine.collect(in: directory) { try append($0, to: path) }
  }

  /// A full disk here does not stop the registry.
  func flush() {
    guard case let bytes = exchange(&lines, with: []), !bytes.isEmpty else { return }
    do {
      // The last attempt may have left a part of a line.
      try Self.append((lostCount > 0 ? [10] : []) + bytes, to: path)
      if lostCount > 0 { reporter.problem("\(path) lacks up to \(counted(lostCount, "write"))") }
      lostCount = 0
    } catch {
      if lostCount == 0 { reporter.problem(ToolError.system("cannot write \(path)", error.rawValue).message) }
      lostCount += bytes.count { $0 == 10 }
    }
  }

  /// The file is opened each time, so that it can be rotated without a signal.
  private static func append(_ bytes: [UInt8], to path: String) throws(Errno) {
    do {
      let file = try FileDescriptor.open(
        path, .writeOnly, options: [.create, .append, .closeOnExec, .nonBlocking], permissions: .ownerReadWrite)
      _ = try file.closeAfter { try file.writeAll(bytes) }
    } catch { throw error as? Errno ?? .ioError }
  }
}
