import Glibc
import ToolKit

/// Passes the value of a call to a command, and collects the command's output.
struct CommandExchange {
  private var rest: ArraySlice<UInt8>
  private var output: [UInt8] = []
  private var errors = ErrorTail()

  /// Runs a command until it ends.
  ///
  /// - Parameters:
  ///   - deadline: when the command is killed.
  ///   - willReap: called while the process id still belongs to the command.
  /// - Returns: the command's output.
  static func run(
    _ child: inout ChildProcess, _ call: CommandCall, until deadline: ContinuousClock.Instant, willReap: () -> Void
  ) throws(CommandFailure) -> [UInt8] {
    var exchange = CommandExchange(rest: call.value[...])
    if exchange.rest.isEmpty { child.closeInput() }
    while child.output >= 0 || child.errors >= 0 {
      try exchange.step(&child, deadline)
    }
    willReap()
    guard let status = child.waitForEnd(until: deadline) else { throw .timeout }
    guard status == 0 else { throw .status(status, lastLine: exchange.errors.lines(1, limit: 1000).first ?? "") }
    return exchange.output
  }

  private init(rest: ArraySlice<UInt8>) { self.rest = rest }

  private mutating func step(
    _ child: inout ChildProcess, _ deadline: ContinuousClock.Instant
  ) throws(CommandFailure) {
    var items = [
      pollfd(fd: child.output, events: Int16(POLLIN), revents: 0),
      pollfd(fd: child.errors, events: Int16(POLLIN), revents: 0),
      pollfd(fd: child.input, events: Int16(POLLOUT), revents: 0),
    ]
    guard poll(&items, 3, deadline.pollTimeout) > 0 else {
      if ContinuousClock.now >= deadline { throw .timeout }
      return
    }
    if items[0].revents != 0, !Pipe.read(child.output, into: &output) { child.closeOutput() }
    if items[1].revents != 0, !errors.read(child.errors) { child.closeErrors() }
    let limit = CommandCall.maximumReplyByteCount
    if output.count > limit { throw .tooLarge(limit: limit) }
    if items[2].revents != 0 { feed(&child) }
  }

  private mutating func feed(_ child: inout ChildProcess) {
    let count = rest.withUnsafeBytes { write(child.input, $0.baseAddress, $0.count) }
    if count >= 0 {
      rest = rest.dropFirst(count)
    } else if errno != EAGAIN, errno != EINTR {
      // The command has closed its input without reading everything.
      rest = []
    }
    if rest.isEmpty { child.closeInput() }
  }
}
