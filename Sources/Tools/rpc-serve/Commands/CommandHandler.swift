import DequeModule
import Synchronization

/// Answers the calls of one method outside the event loop.
protocol CommandHandler: AnyObject, Sendable {
  /// Accepts a call. Can be called from any thread.
  ///
  /// - Returns: false when the queue is full or the handler has stopped. The handler then never answers the call.
  func submit(_ call: CommandCall) -> Bool

  /// Ends all commands, and fails the unanswered calls.
  func stop()
}

/// Counts the calls that commands have accepted but not answered yet.
final class PendingCount: Sendable {
  private let count = Atomic(0)

  var value: Int { count.load(ordering: .relaxed) }
  func add() { count.add(1, ordering: .relaxed) }
  func remove() { count.subtract(1, ordering: .relaxed) }
}

enum CommandLimits {
  /// The most calls that may wait for one method.
  static let waitingCallCount = 4096
  /// The greatest total size of their values, in bytes.
  static let waitingByteCount = 64 << 20
}

/// A first-in, first-out queue with a limit on calls and bytes.
struct CallQueue {
  private var calls: Deque<CommandCall> = []
  private var byteCount = 0

  var count: Int { calls.count }
  var first: CommandCall? { calls.first }

  /// Adds a call. Returns false when the queue is full.
  mutating func append(_ call: CommandCall) -> Bool {
    guard count < CommandLimits.waitingCallCount, byteCount + call.value.count <= CommandLimits.waitingByteCount else {
      return false
    }
    byteCount += call.value.count
    calls.append(call)
    return true
  }

  mutating func popFirst() -> CommandCall? {
    guard let call = calls.popFirst() else { return nil }
    byteCount -= call.value.count
    return call
  }

  mutating func removeAll() -> [CommandCall] {
    defer { self = CallQueue() }
    return Array(calls)
  }
}
