import DequeModule
import Glibc
import ToolKit

/// The calls passed to one run of an `--exec-lines` command, and the lines written to and read from it.
struct CallWindow {
  private var input = LineBuffer(limit: LineProtocol.maximumLineByteCount)
  private var output: [UInt8] = []
  private var written = 0
  /// Calls passed to the command, in the order in which it must answer them.
  private var calls: Deque<CommandCall> = []
  /// When the command could start on the first unanswered call.
  private var turn = ContinuousClock.now
  private(set) var hasAnswered = false

  /// The most unanswered calls that the command is given.
  private static let windowCallCount = 1024
  private static let windowByteCount = 1 << 20

  var hasRoom: Bool {
    calls.count < Self.windowCallCount && output.count - written < Self.windowByteCount
  }
  var hasOutput: Bool { written < output.count }
  var nextDeadline: ContinuousClock.Instant? {
    calls.first.map { turn + $0.timeout }
  }

  mutating func add(_ call: CommandCall) {
    if call.isAbandoned() { return call.fail(.abandoned) }
    if written == output.count {
      output.removeAll(keepingCapacity: output.capacity <= Self.windowByteCount)
      written = 0
    }
    output += LineProtocol.request(call)
    if calls.isEmpty { turn = .now }
    calls.append(call)
  }

  /// Writes as much as the pipe accepts. Returns false when the command has closed its input.
  mutating func write(to descriptor: Int32) -> Bool {
    let count = output[written...].withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
    guard count < 0 else {
      written += count
      return true
    }
    return errno == EAGAIN || errno == EINTR
  }

  /// Reads the command's output, and answers the calls whose lines are complete.
  ///
  /// - Returns: whether more output may follow, and a problem for which the command must be ended.
  mutating func read(from descriptor: Int32) -> (isOpen: Bool, problem: String?) {
    let isOpen = input.read(descriptor)
    do throws(LineBuffer.TooLong) {
      while let line = try input.next() {
        guard let call = popFirst() else { return (isOpen, "wrote a line although no call was waiting for an answer") }
        do throws(CommandFailure) {
          call.reply(try LineProtocol.answer(line))
        } catch {
          call.fail(error)
        }
        hasAnswered = true
      }
    } catch {
      failFirst(.tooLarge(limit: CommandCall.maximumReplyByteCount))
      return (isOpen, "wrote a line of more than \(LineProtocol.maximumLineByteCount) bytes")
    }
    return (isOpen, nil)
  }

  mutating func failFirst(_ failure: CommandFailure) { popFirst()?.fail(failure) }

  private mutating func popFirst() -> CommandCall? {
    turn = .now
    return calls.popFirst()
  }

  mutating func takeCalls() -> [CommandCall] {
    defer { calls = [] }
    return Array(calls)
  }
}
