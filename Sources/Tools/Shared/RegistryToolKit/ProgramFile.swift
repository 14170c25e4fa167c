import ApplyProgram
import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto
import JSON
import Registry
import ToolKit

/// One executable of hdb-program(5), its process, and what is known of its behaviour. Another file gets another object.
final class ProgramFile {
  let path: String
  /// Changes with the file.
  let identity: [Int]
  /// Its SHA-256; nil if it cannot be read.
  private(set) lazy var hash = Self.hash(of: path)

  private let command: String
  private var process: ProgramExchange?
  /// The lines that the program has got of the present operation, and its last answer.
  private var (lines, answer): ([[UInt8]], [UInt8]) = ([], [])
  /// The lines on which it hangs, by their hash. Each new order of the log entries would wait for it again.
  private var hangs: [Fixed32: WriteRefusal] = [:]
  private var trials: [String: Trial] = [:]

  /// How far an operation is known to be deterministic.
  private enum Trial { case failed, acrossProcesses, acrossSeconds }

  private struct Failure: Error {
    let text: String
    /// Whether the program runs, so that the request is the cause.
    let isOfRequest: Bool
    var isTimeout = false
  }

  /// How long a program may take for a line. The node answers nobody meanwhile.
  private static let timeoutMilliseconds: Int64 = 10_000

  /// - Parameter user: the words before the path that run it as another user.
  init(path: String, identity: [Int], user: [String]) {
    (self.path, self.identity) = (path, identity)
    let word = "'" + path.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    command = (["exec"] + user + [word]).joined(separator: " ")
  }

  func interrupt() { process = nil }

  /// - Throws: as `OperationPrograms.answer`.
  func exchange(_ line: JSON) throws -> JSON {
    if line["operation"] != nil { lines = [] }
    lines.append(line.utf8() + [10])
    if !hangs.isEmpty, let refusal = hangs[Blake2b.hash(lines)] {
      interrupt()
      throw refusal
    }
    if let answer = try? ask(lines.count - 1) { return answer }
    // The process may have been killed, or have ended since its last answer. Only a second failure is the program's.
    do throws(Failure) {
      for index in lines.indices.dropLast() { _ = try ask(index) }
      return try ask(lines.count - 1)
    } catch {
      guard error.isOfRequest else {
        let flaw = WindowsText.flaw(ofScriptIn: path).map { "; \($0)" } ?? ""
        throw CannotApply.program("the program \(path)\(error.text)\(flaw)")
      }
      let refusal = WriteRefusal.failure("it" + error.text)
      if error.isTimeout {
        // Only requests that are not final come again, and few of them fit into the time in which they wait.
        if hangs.count >= 4_096 { hangs.removeAll() }
        hangs[Blake2b.hash(lines)] = refusal
      }
      throw refusal
    }
  }

  /// A failure ends the process.
  private func ask(_ index: Int) throws(Failure) -> JSON {
    do throws(ApplyProgramError) {
      if process == nil { process = try ProgramExchange(command, timeoutMilliseconds: Self.timeoutMilliseconds) }
      try process?.send(lines[index], wait: "its answer")
      answer = try process?.next(wait: "its answer") ?? []
    } catch {
      let text = error.problem + (error.lastLines.last.map { "; it wrote: \($0)" } ?? "")
      let hasRead = process.take()?.hasRead == true
      switch error.cause {
      // With these two statuses, a shell says that this machine lacks a command.
      case .start, .interrupted, .ended(126, _), .ended(127, _): throw Failure(text: text, isOfRequest: false)
      case .timeout: throw Failure(text: text, isOfRequest: hasRead, isTimeout: true)
      case .ended, .nonsense, .notDeterministic: throw Failure(text: text, isOfRequest: hasRead)
      }
    }
    if let json = try? JSON(parsingExactly: answer), json.object != nil, process?.hasMore == false { return json }
    interrupt()
    // A first line may be a greeting, which the program prints on this machine whatever it is asked.
    let text = String(decoding: answer.prefix(100), as: UTF8.self)
    throw Failure(text: " must answer with one line that is a JSON object, but wrote: \(text)", isOfRequest: index > 0)
  }

  // MARK: Determinism

  /// Each call is repeated at once. The first one of an operation is also repeated by a new process, and the first whose answer
  /// seems to hold the time in the next second.
  func isRepeatable(_ operation: String, again: () throws -> Bool) throws -> Bool {
    let before = trials[operation]
    var isSame = try before != .failed && again()
    if isSame, before != .acrossSeconds, case let waits = showsTime, waits || before == nil {
      interrupt()
      if waits { usleep(UInt32(1_020 - SystemClock.milliseconds() % 1_000) * 1_000) }
      isSame = try again()
      trials[operation] = waits ? .acrossSeconds : .acrossProcesses
    }
    if !isSame { trials[operation] = .failed }
    return isSame
  }

  /// Whether the last answer has a time of day, or a number that begins like the seconds since 1970.
  private var showsTime: Bool {
    let shape: [UInt8] = answer.map { 48...57 ~= $0 ? 48 : $0 }
    let digits = "\(SystemClock.milliseconds())".utf8.prefix(4)
    return answer.indices.contains { shape[$0...].starts(with: "0:00:00".utf8) || answer[$0...].starts(with: digits) }
  }

  private static func hash(of path: String) -> Fixed32? {
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return nil }
    defer { close(file) }
    let hash = SHA256()
    var bytes = [UInt8](repeating: 0, count: 64 << 10)
    while true {
      let count = read(file, &bytes, bytes.count)
      guard count > 0 else { return count == 0 ? hash.finalize() : nil }
      hash.update(bytes[..<count])
    }
  }
}
