import Dispatch
import Glibc
import Pipelines
import Synchronization
import ToolKit
import Transport

/// Tells the server that its caller gives up when SIGINT or SIGTERM ends the process, and tells the user how far a load
/// has come, also when the output is closed.
///
/// The system does not do that for a stream of datagrams, and over TCP only behind all calls that the server has not read.
final class Interruption: Sendable {
  static let shared = Interruption()

  /// The newest connection.
  let client = Mutex<RPCClient?>(nil)
  let load = Mutex<LoadProgress?>(nil)
  private let isStarted = Atomic(false)

  func start(_ loop: TransportLoop) throws(ToolError) {
    if isStarted.exchange(true, ordering: .relaxed) { return }
    signal(SIGPIPE, SIG_IGN)
    Output.standard().onClose = { [self] in load.withLock { $0 }?.report("the output was closed") }
    let descriptor = try Signals.noticeTermination(finishingWithin: 1)
    do throws(WorkerThreadError) {
      try WorkerThread.detach { [self] in
        var item = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        while Signals.termination == nil { poll(&item, 1, -1) }
        client.withLock { $0 }?.abort()
        loop.flush()
        load.withLock { $0 }?.report("interrupted")
        Signals.release()
        if let number = Signals.termination { raise(number) }
      }
    } catch {
      throw .system("cannot start a thread", error.code)
    }
  }
}

extension TransportLoop {
  /// Waits until the network has sent what it was given, such as the end of a connection.
  func flush() {
    let done = DispatchSemaphore(value: 0)
    // Datagrams leave in a task of their own.
    execute { [self] in execute { done.signal() } }
    _ = done.wait(timeout: .now() + .milliseconds(250))
  }
}
