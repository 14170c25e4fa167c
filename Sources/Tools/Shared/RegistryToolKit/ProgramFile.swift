import ApplyProgram
import ByteCoding
import Corestore
import Glibc
import HypercoreCrypto
import JSON
import Pipelines
import Registry
import Synchronization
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
  /// Those of them that calls have met. These count only while the batch is tried again, so that a repeat gets a new chance.
  private var hangsOfCalls: Set<Fixed32> = []
  private var trials: [String: Trial] = [:]
  /// Whether the thread waits for the whole time limit, or leaves a slow line to a ``Probe``.
  var blocks = true
  private var probe: Probe?
  /// The last failure to start the program. It is repeated without a try for as long as it took, and for good once this process
  /// is to end. Otherwise the next try would be due at once, and the node's thread would do nothing else.
  private var outage: (error: CannotApply, end: ContinuousClock.Instant)?
  /// The hashes of the lines that probes have got answers to. They get the whole time limit, so that each try comes further.
  private var slowLines: Set<Fixed32> = []
  /// How long the last probe took, and when the program was last slow. The step that is tried again waits as long for other lines,
  /// or one with many slow operations would begin again for each of them.
  private var slowness: (time: Duration, seen: ContinuousClock.Instant) = (.zero, .now)

  /// Asks for a slow answer on another thread, to find out whether it comes at all.
  private final class Probe: @unchecked Sendable {
    /// Only that thread uses it, until there is an outcome.
    let twin: ProgramFile
    let outcome = Mutex<(failure: Failure?, time: Duration)?>(nil)

    init(_ twin: ProgramFile) { self.twin = twin }

    func run() {
      twin.interrupt()
      let start = ContinuousClock.now
      var failure = twin.failureOfReplay()
      if failure?.isTimeout == true { failure = twin.failureOfReplay() }
      let time = ContinuousClock.now - start
      twin.interrupt()
      outcome.withLock { $0 = (failure, time) }
    }
  }

  /// How far an operation is known to be deterministic.
  private enum Trial { case failed, acrossProcesses, acrossSeconds }

  private struct Failure: Error {
    let text: String
    /// Whether the program runs, so that the request is the cause.
    let isOfRequest: Bool
    var isTimeout = false
    var isInterrupted = false
    /// Whether only the ``patience`` has run out.
    var isSlow = false
  }

  /// How long a program may take for a line.
  private static let timeoutMilliseconds: Int64 = 10_000
  private static let patience = Duration.seconds(1)
  /// A step is tried again within this time.
  private static let memory = Duration.seconds(2)

  /// - Parameter user: the words before the path that run it as another user.
  init(path: String, identity: [Int], user: [String]) {
    (self.path, self.identity) = (path, identity)
    let word = "'" + path.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    command = (["exec"] + user + [word]).joined(separator: " ")
  }

  private init(twinOf other: ProgramFile) {
    (path, identity, command, lines, process) = (other.path, other.identity, other.command, other.lines, other.process)
    other.process = nil
  }

  func interrupt() { process = nil }

  /// A call has got the refusal for the present lines.
  func forgetHangSoon() { if !hangs.isEmpty { hangsOfCalls.insert(Blake2b.hash(lines)) } }

  var isAwaited: Bool { probe?.outcome.withLock { $0 == nil } ?? false }

  /// - Throws: as `OperationPrograms.answer`.
  func exchange(_ line: JSON) throws -> JSON {
    let start = ContinuousClock.now
    if let outage, start < outage.end || Signals.termination != nil { throw outage.error }
    outage = nil
    do { return try attempt(line) } catch let error as CannotApply {
      outage = (error, .now + (.now - start))
      throw error
    }
  }

  private func attempt(_ line: JSON) throws -> JSON {
    try endProbe()
    if .now > slowness.seen + Self.memory {
      for hash in hangsOfCalls { hangs[hash] = nil }
      (hangsOfCalls, slowness.time) = ([], .zero)
    }
    if line["operation"] != nil { lines = [] }
    lines.append(line.utf8() + [10])
    if !hangs.isEmpty, let refusal = hangs[Blake2b.hash(lines)] {
      interrupt()
      throw refusal
    }
    do throws(Failure) {
      do { return try ask(lines.count - 1) } catch {
        guard !error.isSlow, !error.isInterrupted else { throw error }
        // The process may have been killed, or have ended since its last answer. Only a second failure is the program's.
        return try replay()
      }
    } catch {
      guard error.isSlow else { throw verdict(error, on: lines) }
      let new = Probe(ProgramFile(twinOf: self))
      do { try WorkerThread.detach(new.run) } catch { new.run() }
      probe = new
      throw SlowProgram(path: path)
    }
  }

  private func hashOfLines(through index: Int) -> Fixed32 { Blake2b.hash(Array(lines[...index])) }

  /// Gives all lines of the operation to a new process.
  private func replay() throws(Failure) -> JSON {
    for index in lines.indices.dropLast() { _ = try ask(index) }
    return try ask(lines.count - 1)
  }

  private func failureOfReplay() -> Failure? {
    do { _ = try replay() } catch { return error }
    return nil
  }

  private func endProbe() throws {
    guard let probe else { return }
    guard let (failure, time) = probe.outcome.withLock({ $0 }) else { throw SlowProgram(path: path) }
    (self.probe, slowness) = (nil, (.zero, .now))
    guard let failure, failure.isTimeout || !failure.isOfRequest else {
      if slowLines.count >= 4_096 { slowLines.removeAll() }
      slowLines.formUnion(probe.twin.lines.indices.suffix(64).map(probe.twin.hashOfLines))
      return slowness.time = time
    }
    if case let error as CannotApply = verdict(failure, on: probe.twin.lines) { throw error }
  }

  private func verdict(_ failure: Failure, on lines: [[UInt8]]) -> any Error {
    guard failure.isOfRequest else {
      let flaw = WindowsText.flaw(ofScriptIn: path).map { "; \($0)" } ?? ""
      return CannotApply.program("the program \(path)\(failure.text)\(flaw)")
    }
    let refusal = WriteRefusal.failure("it" + failure.text)
    if failure.isTimeout {
      // Only requests that are not final come again, and few of them fit into the time in which they wait.
      if hangs.count >= 4_096 { hangs.removeAll() }
      hangs[Blake2b.hash(lines)] = refusal
      slowLines.removeAll()
    }
    return refusal
  }

  /// A failure ends the process.
  private func ask(_ index: Int) throws(Failure) -> JSON {
    var isSlow = false
    let start = ContinuousClock.now
    defer { if .now > start + Self.patience { slowness.seen = .now } }
    do throws(ApplyProgramError) {
      if process == nil { process = try ProgramExchange(command, timeoutMilliseconds: Self.timeoutMilliseconds) }
      try process?.send(lines[index], wait: "its answer")
      if !blocks, process?.isDone(within: Self.patience) == false {
        isSlow = !slowLines.contains(hashOfLines(through: index)) && process?.isDone(within: slowness.time) == false
      }
      if !isSlow { answer = try process?.next(wait: "its answer") ?? [] }
    } catch {
      let text = error.problem + (error.lastLines.last.map { "; it wrote: \($0)" } ?? "")
      let hasRead = process.take()?.hasRead == true
      switch error.cause {
      // With these two statuses, a shell says that this machine lacks a command.
      case .start, .ended(126, _), .ended(127, _): throw Failure(text: text, isOfRequest: false)
      case .interrupted: throw Failure(text: text, isOfRequest: false, isInterrupted: true)
      case .timeout: throw Failure(text: text, isOfRequest: hasRead, isTimeout: true)
      case .ended, .nonsense, .notDeterministic: throw Failure(text: text, isOfRequest: hasRead)
      }
    }
    if isSlow { throw Failure(text: "", isOfRequest: false, isSlow: true) }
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
