internal import NIOCore

/// Runs the parts of long work one after the other, and lets the event loop read its sockets between any two.
///
/// A task that only queues the next one never does that: the loop goes back to its sockets when no task is ready.
/// Belongs to the event loop.
package final class Turns: @unchecked Sendable {
  /// Longer than the tasks that follow from a part, so that the next part is not ready when they end.
  private static let pause = TimeAmount.microseconds(250)

  private let eventLoop: any EventLoop
  private var parts = CircularBuffer<() -> Void>()
  private var isRunning = false

  init(_ eventLoop: any EventLoop) { self.eventLoop = eventLoop }

  /// Runs a part after those that wait already.
  package func add(_ part: @escaping () -> Void) {
    parts.append(part)
    guard !isRunning else { return }
    isRunning = true
    scheduleNext()
  }

  private func scheduleNext() {
    // A part may leave its work to a task, so the pause begins after the tasks that are queued now.
    eventLoop.execute { [self] in
      eventLoop.scheduleTask(in: Self.pause) { [self] in
        parts.removeFirst()()
        isRunning = !parts.isEmpty
        if isRunning { scheduleNext() }
      }
    }
  }
}
