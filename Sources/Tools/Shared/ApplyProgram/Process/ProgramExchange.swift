import Glibc
import ToolKit

package final class ProgramExchange {
  private var child: ChildProcess
  private let command: String
  private let timeout: Duration
  private let timeoutMilliseconds: Int64
  private var input = LineBuffer(limit: ApplyLimits.lineByteCount)
  private var errors = ErrorTail()
  /// The exit status, as soon as the end was noticed. All output of the program is in ``input`` then.
  private var endStatus: Int32?
  /// Whether any of the input was taken from the pipe by the time of the last failure. A program that has not begun to read fails
  /// whatever it is asked.
  package private(set) var hasRead = false
  private var sentCount = 0
  /// When this process was asked to terminate.
  private var signalled: ContinuousClock.Instant?

  package init(_ command: String, timeoutMilliseconds: Int64) throws(ApplyProgramError) {
    self.command = command
    self.timeoutMilliseconds = timeoutMilliseconds
    timeout = .milliseconds(timeoutMilliseconds)
    // Report a program that has ended as an error of the write, not as a signal.
    signal(SIGPIPE, SIG_IGN)
    ProcessGroups.endWithThisProcess()
    do throws(ChildProcessError) {
      child = try ChildProcess(command, environment: [:], capturesErrors: true)
    } catch {
      throw ApplyProgramError(command, .start("\(error)"))
    }
  }

  /// Gives the program a second to end by itself after its input was closed.
  deinit {
    child.closeInput()
    _ = child.waitForEnd(until: .now + .seconds(1))
  }

  /// Whether there is more output after the lines that were returned.
  package var hasMore: Bool { input.count > 0 }

  /// Writes a line. Reads the program's output at the same time, so that neither side blocks the other.
  package func send(_ line: [UInt8], wait: String?) throws(ApplyProgramError) {
    var rest = line[...]
    let begin = ContinuousClock.now
    while !rest.isEmpty, endStatus == nil {
      let count = rest.withUnsafeBytes { write(child.input, $0.baseAddress, $0.count) }
      if count >= 0 {
        rest = rest.dropFirst(count)
        sentCount += count
        continue
      }
      if errno == EINTR { continue }
      // The program has closed its input. The next read reports what it wrote before, or how it ended.
      guard errno == EAGAIN else { return }
      try transfer(since: begin, isWriting: true, wait)
    }
  }

  /// Reads the next line, without its line feed.
  package func next(wait: String?) throws(ApplyProgramError) -> [UInt8] {
    let begin = ContinuousClock.now
    while true {
      if let line = try takeLine() { return line }
      if child.output < 0 || endStatus != nil { throw ended(wait) }
      try transfer(since: begin, isWriting: false, wait)
    }
  }

  /// Whether ``next(wait:)`` would end at once, or at a signal, after waiting for no longer than this.
  package func isDone(within time: Duration) -> Bool {
    var items = [child.output, child.errors, child.end, Signals.terminationDescriptor].map {
      pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
    }
    let deadline = ContinuousClock.now + time
    while !input.hasLine, !input.isFull, child.output >= 0, endStatus == nil {
      items[1].fd = child.errors
      guard .now < deadline else { return false }
      guard poll(&items, 4, deadline.pollTimeout) > 0 else { continue }
      if items[2].revents != 0 || items[3].revents != 0 { break }
      if items[0].revents != 0, !input.read(child.output) { child.closeOutput() }
      if items[1].revents != 0 { readErrors() }
    }
    return true
  }

  private func takeLine() throws(ApplyProgramError) -> [UInt8]? {
    do { return try input.next() } catch { throw tooLong }
  }

  private var tooLong: ApplyProgramError { failure(.nonsense(.tooLong(limit: ApplyLimits.lineByteCount))) }

  /// Waits until output can be read, input can be written if `isWriting` is true, or the program ends. Reads the
  /// available output.
  private func transfer(
    since begin: ContinuousClock.Instant, isWriting: Bool, _ wait: String?
  ) throws(ApplyProgramError) {
    // Otherwise a program that writes without reading could fill the memory.
    if isWriting, input.isFull { throw tooLong }
    var items = [
      pollfd(fd: child.output, events: Int16(POLLIN), revents: 0),
      pollfd(fd: child.errors, events: Int16(POLLIN), revents: 0),
      pollfd(fd: isWriting ? child.input : -1, events: Int16(POLLOUT), revents: 0),
      pollfd(fd: child.end, events: Int16(POLLIN), revents: 0),
      pollfd(fd: signalled == nil ? Signals.terminationDescriptor : -1, events: Int16(POLLIN), revents: 0),
    ]
    let asked = signalled.map { max($0, begin) + Self.lastTime }
    let deadline = min(begin + timeout, asked ?? begin + timeout)
    // When the system does not report the program's end, check for it at intervals.
    let pause = child.end < 0 ? min(deadline.pollTimeout, Self.lookMilliseconds) : deadline.pollTimeout
    let isReady = poll(&items, nfds_t(items.count), pause) > 0
    let now = ContinuousClock.now
    // Output without a line feed does not extend the timeout.
    if now >= deadline {
      let wait = awaited(wait)
      throw failure(
        deadline == asked ? .interrupted(wait: wait) : .timeout(milliseconds: timeoutMilliseconds, wait: wait))
    }
    if isReady {
      if items[4].revents != 0 { signalled = now }
      if items[0].revents != 0, !input.read(child.output) { child.closeOutput() }
      if items[1].revents != 0 { readErrors() }
    }
    // Check the status as well: a child of the program may keep its pipes open, but will not answer.
    if items[3].revents != 0 || child.end < 0, let status = child.status() {
      endStatus = status
      readRest()
    }
  }

  /// How long to wait for a line after this process was asked to terminate.
  private static let lastTime = Duration.seconds(1)
  private static let lookMilliseconds: Int32 = 100

  /// Reads the output that the program wrote before it ended.
  private func readRest() {
    var item = pollfd(fd: child.output, events: Int16(POLLIN), revents: 0)
    while child.output >= 0, !input.isFull, poll(&item, 1, 0) > 0 {
      if !input.read(child.output) { child.closeOutput() }
    }
  }

  private func readErrors() {
    if !errors.read(child.errors) { child.closeErrors() }
  }

  // MARK: Failures

  /// The expected output, for error messages. Also says when the program began a line but did not end it with a line
  /// feed.
  private func awaited(_ wait: String?) -> String {
    guard let wait else { return "it to read its input" }
    return hasMore ? "\(wait) (a line has begun, but its line feed is missing)" : wait
  }

  private func noteReading() {
    var unread: Int32 = 0
    if child.input >= 0, ioctl(child.input, UInt(FIONREAD), &unread) == 0 { hasRead = unread < sentCount }
  }

  private func ended(_ wait: String?) -> ApplyProgramError {
    noteReading()
    child.closeInput()
    let status = endStatus ?? child.waitForEnd(until: .now + .seconds(1))
    return failure(.ended(status: status, wait: awaited(wait)))
  }

  func failure(_ cause: ApplyProgramError.Cause) -> ApplyProgramError {
    noteReading()
    // First read what the program has already written there.
    var item = pollfd(fd: child.errors, events: Int16(POLLIN), revents: 0)
    var rounds = 0
    while child.errors >= 0, rounds < 64, poll(&item, 1, 0) > 0 {
      readErrors()
      item.fd = child.errors
      rounds += 1
    }
    return ApplyProgramError(command, cause, lastLines: errors.lines(Self.toldLineCount, limit: 500))
  }

  private static let toldLineCount = 5
}
