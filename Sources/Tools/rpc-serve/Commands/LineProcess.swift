import Glibc
import Pipelines
import Synchronization
import ToolKit

/// `--exec-lines`: one long-running command that answers calls line by line, in order. When it ends, it is started
/// again after a pause. The pause grows while the command answers nothing.
final class LineProcess: CommandHandler {
  private struct State {
    var waiting = CallQueue()
    var isStopped = false
    var isFinished = false
  }

  private let method: String
  private let command: String
  private let reporter: Reporter
  private let state = Mutex(State())
  private let wake: Pipe

  init(method: String, command: String, reporter: Reporter) throws {
    self.method = method
    self.command = command
    self.reporter = reporter
    guard let wake = Pipe() else { throw ToolError.system("cannot make a pipe", errno) }
    self.wake = wake
    wake.setNonblocking()
    do throws(WorkerThreadError) {
      try WorkerThread.detach(stackByteCount: 512 << 10) { [self] in work() }
    } catch {
      throw ToolError.system("cannot start a thread", error.code)
    }
  }

  func submit(_ call: CommandCall) -> Bool {
    let isTaken = state.withLock { !$0.isStopped && $0.waiting.append(call) }
    if isTaken { ring() }
    return isTaken
  }

  func stop() {
    let waiting = state.withLock { state in
      state.isStopped = true
      return state.waiting.removeAll()
    }
    for call in waiting { call.fail(.stopping) }
    ring()
    // The command gets a second to end on its own.
    for _ in 0..<300 where !state.withLock({ $0.isFinished }) { usleep(5_000) }
  }

  private func ring() {
    var byte: UInt8 = 0
    _ = write(wake.writeEnd, &byte, 1)
  }

  private var isStopped: Bool { state.withLock { $0.isStopped } }

  // MARK: On its own thread

  private func work() {
    defer { state.withLock { $0.isFinished = true } }
    var pause = Duration.milliseconds(100)
    while !isStopped {
      do throws(ChildProcessError) {
        var child = try ChildProcess(
          command, environment: ["HYPERTOOLS_METHOD": method], capturesErrors: false)
        var window = CallWindow()
        let reason = serve(&child, &window)
        for call in window.takeCalls() { call.fail(.ended) }
        if isStopped { return }
        reporter.problem("the command for the method \(method) \(reason), and will be restarted")
        if window.hasAnswered { pause = .milliseconds(100) }
      } catch {
        reporter.problem("the command for the method \(method) failed: \(error)")
      }
      wait(until: .now + pause)
      pause = min(pause * 2, .seconds(10))
    }
  }

  /// Passes calls to the command and its answers to the callers, until the command ends or must be ended.
  ///
  /// - Returns: why it ended, for people.
  private func serve(_ child: inout ChildProcess, _ window: inout CallWindow) -> String {
    while true {
      while let call = overdue() { call.fail(.unstarted) }
      let isStopped = state.withLock { state in
        while window.hasRoom, let call = state.waiting.popFirst() { window.add(call) }
        return state.isStopped
      }
      if isStopped { return end(&child) }
      var items = [
        pollfd(fd: wake.readEnd, events: Int16(POLLIN), revents: 0),
        pollfd(fd: child.output, events: Int16(POLLIN), revents: 0),
        pollfd(fd: window.hasOutput ? child.input : -1, events: Int16(POLLOUT), revents: 0),
      ]
      poll(&items, 3, window.nextDeadline?.pollTimeout ?? -1)
      if items[0].revents != 0 { Descriptors.drain(wake.readEnd) }
      if items[2].revents != 0, !window.write(to: child.input) { return status(&child) }
      if items[1].revents != 0 {
        let (isOpen, problem) = window.read(from: child.output)
        if let problem { return problem }
        if !isOpen { return status(&child) }
      }
      if let deadline = window.nextDeadline, ContinuousClock.now >= deadline {
        window.failFirst(.timeout)
        return "did not answer in time"
      }
    }
  }

  private func status(_ child: inout ChildProcess) -> String {
    child.closeInput()
    let status = child.waitForEnd(until: .now + .seconds(1))
    return status.map { "ended with status \($0)" } ?? "closed its output"
  }

  /// Asks the command to end by closing its input.
  private func end(_ child: inout ChildProcess) -> String {
    child.closeInput()
    _ = child.waitForEnd(until: .now + .seconds(1))
    return "was stopped"
  }

  /// Waits until `time` or until the server stops. Meanwhile, fails calls that have waited too long.
  private func wait(until time: ContinuousClock.Instant) {
    while !isStopped, ContinuousClock.now < time {
      var item = pollfd(fd: wake.readEnd, events: Int16(POLLIN), revents: 0)
      poll(&item, 1, time.pollTimeout)
      Descriptors.drain(wake.readEnd)
      while let call = overdue() { call.fail(.unstarted) }
    }
  }

  private func overdue() -> CommandCall? {
    state.withLock { state in
      guard let first = state.waiting.first, ContinuousClock.now >= first.latestStart else { return nil }
      return state.waiting.popFirst()
    }
  }
}
