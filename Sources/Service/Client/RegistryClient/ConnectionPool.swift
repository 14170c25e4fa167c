import Dispatch
package import HypercoreCrypto
import Synchronization
package import Transport

/// The connections of one caller: at most one to each node, whatever is done on it.
///
/// The connections belong to the event loop. Other threads use them through ``wait(within:for:)``, which blocks until
/// an event on any connection has brought what they need.
package final class ConnectionPool: @unchecked Sendable {
  /// The process cannot open the files that the thread of the connections needs.
  package struct NoLoop: Error { package let reason: TransportError }

  private static let sharedLoop = Mutex<TransportLoop?>(nil)

  package let loop: TransportLoop
  package let keyPair: KeyPair
  /// How long a node has to connect, or to answer.
  package let timeoutMilliseconds: UInt64

  private var lines: [NodeConnection] = []
  /// The blocked threads. `look` returns whether a thread's wait is over.
  private var waiters: [(thread: DispatchSemaphore, look: () -> Bool)] = []

  package init(as keyPair: KeyPair, timeoutMilliseconds: UInt64, on loop: TransportLoop) {
    (self.keyPair, self.timeoutMilliseconds, self.loop) = (keyPair, timeoutMilliseconds, loop)
  }

  /// Makes a pool on the process's shared client event loop, which is started on first use.
  package convenience init(as keyPair: KeyPair, timeoutMilliseconds: UInt64) throws(NoLoop) {
    let loop = try Self.sharedLoop.withLock { known throws(NoLoop) in
      if let known { return known }
      let new: TransportLoop
      do throws(TransportError) { new = try .start() } catch { throw NoLoop(reason: error) }
      known = new
      return new
    }
    self.init(as: keyPair, timeoutMilliseconds: timeoutMilliseconds, on: loop)
  }

  deinit { if !lines.isEmpty { loop.execute { [lines] in for line in lines { line.close() } } } }

  // MARK: On the event loop

  /// Returns the connection to a node, and dials if there is none.
  ///
  /// - Parameters:
  ///   - persists: whether to repeat a dial that only timed out.
  ///   - acceptsAnyKey: for a reader who checks all that the node says, and knows only its address.
  package func line(to server: PeerAddress, persists: Bool = false, acceptsAnyKey: Bool = false) -> NodeConnection {
    lines.removeAll(where: \.isOver)
    if let line = lines.first(where: { acceptsAnyKey ? $0.server.address == server.address : $0.server == server }) {
      return line
    }
    var settings = TransportSettings(patienceMilliseconds: timeoutMilliseconds)
    settings.persistenceMilliseconds = persists ? timeoutMilliseconds : 0
    settings.acceptsAnyKey = acceptsAnyKey
    // The blocks of one read are stored in one transaction, so a download gains from large reads.
    settings.readByteCount = 1 << 20
    let line = NodeConnection(to: server, on: loop, keyPair: keyPair, settings: settings) { [weak self] in self?.wake()
    }
    lines.append(line)
    return line
  }

  /// Closes a connection after the current event. The next use dials again, even before that.
  package func discard(_ line: NodeConnection) {
    lines.removeAll { $0 === line }
    loop.execute { line.close() }
  }

  /// Closes the channels of `owner` on all connections.
  package func leave(_ owner: AnyObject) { for line in lines { line.leave(owner) } }

  private func wake() { for waiter in exchange(&waiters, with: []) { look(for: waiter) } }

  private func look(for waiter: (thread: DispatchSemaphore, look: () -> Bool)) {
    if waiter.look() { waiter.thread.signal() } else { waiters.append(waiter) }
  }

  // MARK: On other threads

  /// Runs `look` on the event loop, now and after each event, until it returns something.
  ///
  /// - Returns: nil when the time is over.
  package func wait<R, Failure>(
    within milliseconds: UInt64, for look: @escaping () throws(Failure) -> R?
  ) throws(Failure) -> R? {
    let thread = DispatchSemaphore(value: 0)
    nonisolated(unsafe) var result = Result<R?, Failure>.success(nil)
    nonisolated(unsafe) let isDone = {
      result = Result(catching: look)
      return if case .success(nil) = result { false } else { true }
    }
    loop.execute { [self] in self.look(for: (thread, isDone)) }
    if thread.wait(timeout: .now() + .milliseconds(Int(min(milliseconds, 1 << 40)))) == .timedOut {
      loop.execute { [self] in
        waiters.firstIndex { $0.thread === thread }.map { _ = waiters.remove(at: $0).thread.signal() }
      }
      thread.wait()
    }
    return try result.get()
  }

  /// Like ``wait(within:for:)``, for an operation that enforces its own time limit.
  package func wait<R, Failure>(for look: @escaping () throws(Failure) -> R?) throws(Failure) -> R {
    while true { if let result = try wait(within: .max, for: look) { return result } }
  }

  /// Runs `body` on the event loop.
  package func perform<R, Failure>(_ body: @escaping () throws(Failure) -> R) throws(Failure) -> R {
    try wait { () throws(Failure) -> R? in .some(try body()) }
  }

  /// Asks several nodes at once. After the first useful answer the others, which may know more, get as much time again
  /// plus half a second.
  ///
  /// - Parameter ask: runs on the event loop, and returns for each node a function that gives its answer once it is there.
  /// - Returns: the answers that came in time, in the order of the nodes.
  package func survey<Answer>(
    isUseful: @escaping (Answer) -> Bool, _ ask: @escaping () -> [() -> Answer?]
  ) -> [Answer?] {
    let (start, questions) = (loop.now, perform(ask))
    var answers = [Answer?](repeating: nil, count: questions.count)
    func isComplete() -> Bool {
      for index in answers.indices where answers[index] == nil { answers[index] = questions[index]() }
      return answers.allSatisfy { $0 != nil }
    }
    let hasAll = wait(within: timeoutMilliseconds) { () -> Bool? in
      isComplete() ? true : answers.contains { $0.map(isUseful) == true } ? false : nil
    }
    if hasAll == false, case let time = loop.now - start, time < timeoutMilliseconds {
      _ = wait(within: min(time + 500, timeoutMilliseconds - time)) { isComplete() ? true : nil }
    }
    return answers
  }

  /// Closes all connections. The next use dials again.
  package func close() { perform { [self] in for line in exchange(&lines, with: []) { line.close() } } }
}
