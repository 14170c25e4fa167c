import ByteCoding
import HypercoreCrypto
import JSON
import RegistryCalls
import RegistryNode
import SystemPackage
import ToolKit

/// The file of `--write-log`: a line of JSON for each call that writes, or would have. Use it only on the event loop.
final class WriteLog {
  private let path: String
  private let reporter: Reporter
  private let rights: Rights
  private var lines: [UInt8] = []
  private var lostCount = 0

  init(_ path: String, _ rights: Rights, _ reporter: Reporter) throws(ToolError) {
    (self.path, self.rights, self.reporter) = (path, rights, reporter)
    try OutputGuard.check(path)
    do { try append([]) } catch { throw .system("cannot write \(path)", error.rawValue) }
  }

  /// - Parameter result: `OK`, or the code of the failure.
  func add(_ caller: Fixed32, _ method: String, names: [JSON] = [], result: String) {
    let grant = rights.last.rights.grants[caller]
    var seen: Set<[UInt8]> = []
    let line: JSON = [
      "time": .string(LogTime.now()), "caller": grant.flatMap { $0.name.isEmpty ? nil : .string($0.name) } ?? .null,
      "key": grant?.isOfToken == true ? .null : .string(KeyIdentifier.encode(caller)), "method": .string(method),
      "names": .array(names.filter { seen.insert($0.utf8()).inserted }), "result": .string(result),
    ]
    lines += line.utf8() + [10]
  }

  /// A full disk here does not stop the registry.
  func flush() {
    guard case let bytes = exchange(&lines, with: []), !bytes.isEmpty else { return }
    do {
      // The last attempt may have left a part of a line.
      try append((lostCount > 0 ? [10] : []) + bytes)
      if lostCount > 0 { reporter.problem("\(path) lacks up to \(counted(lostCount, "write"))") }
      lostCount = 0
    } catch {
      if lostCount == 0 { reporter.problem(ToolError.system("cannot write \(path)", error.rawValue).message) }
      lostCount += bytes.count { $0 == 10 }
    }
  }

  /// The file is opened each time, so that it can be rotated without a signal.
  private func append(_ bytes: [UInt8]) throws(Errno) {
    do {
      let file = try FileDescriptor.open(
        path, .writeOnly, options: [.create, .append, .closeOnExec, .nonBlocking], permissions: .ownerReadWrite)
      _ = try file.closeAfter { try file.writeAll(bytes) }
    } catch { throw error as? Errno ?? .ioError }
  }
}
