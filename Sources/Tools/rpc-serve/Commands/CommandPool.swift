import Glibc
import Pipelines
import Synchronization
import ToolKit

/// `--exec`: runs one command per call, with a limit on how many run at a time.
final class CommandPool: CommandHandler {
  private struct State {
    var waiting = CallQueue()
    var threadCount = 0
    var running: Set<pid_t> = []
    var isStopped = false
  }

  private let command: String
  private let maximumRunningCount: Int
  private let state = Mutex(State())

  init(command: String, maximumRunningCount: Int) {
    self.command = command
    self.maximumRunningCount = maximumRunningCount
  }

  func submit(_ call: CommandCall) -> Bool {
    let (isTaken, needsThread) = state.withLock { state in
      guard !state.isStopped, state.waiting.append(call) else { return (false, false) }
      guard state.threadCount < maximumRunningCount else { return (true, false) }
      state.threadCount += 1
      return (true, true)
    }
    if needsThread { startThread() }
    return isTaken
  }

  private func startThread() {
    do throws(WorkerThreadError) {
      try WorkerThread.detach(stackByteCount: 512 << 10) { [self] in work() }
    } catch {
      let stranded = state.withLock { state in
        state.threadCount -= 1
        return state.threadCount == 0 ? state.waiting.removeAll() : []
      }
      for call in stranded { call.fail(.start(ChildProcessError(code: error.code))) }
    }
  }

  func stop() {
    let (running, waiting) = state.withLock { state in
      state.isStopped = true
      return (state.running, state.waiting.removeAll())
    }
    for call in waiting { call.fail(.stopping) }
    for process in running { kill(-process, SIGKILL) }
    // Their answers go to the event loop, which ends next.
    for _ in 0..<300 where state.withLock({ $0.threadCount > 0 }) { usleep(5_000) }
  }

  /// Runs commands until no call is waiting.
  private func work() {
    while let call = next() {
      do throws(CommandFailure) {
        call.reply(try run(call))
      } catch {
        call.fail(error)
      }
    }
  }

  private func next() -> CommandCall? {
    state.withLock { state in
      if let call = state.waiting.popFirst() { return call }
      state.threadCount -= 1
      return nil
    }
  }

  private func run(_ call: CommandCall) throws(CommandFailure) -> [UInt8] {
    let start = ContinuousClock.now
    if start >= call.latestStart { throw .unstarted }
    if call.isAbandoned() { throw .abandoned }
    let environment = ["HYPERTOOLS_CALLER": call.caller, "HYPERTOOLS_METHOD": call.method]
    var child: ChildProcess
    do throws(ChildProcessError) {
      child = try ChildProcess(command, environment: environment, capturesErrors: true)
    } catch {
      throw .start(error)
    }
    let process = child.process
    let isStopped = state.withLock { state in
      state.running.insert(process)
      return state.isStopped
    }
    // After the child is reaped, its process id may belong to another process, so remove it from the set before.
    defer { state.withLock { _ = $0.running.remove(process) } }
    // The command has started, so the answer must not be STOPPING: callers would repeat the call elsewhere.
    if isStopped { throw .ended }
    return try CommandExchange.run(&child, call, until: start + call.timeout) { [self] in
      state.withLock { _ = $0.running.remove(process) }
    }
  }
}
