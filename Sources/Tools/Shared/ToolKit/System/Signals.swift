import Glibc
import Synchronization

/// Signal handling for daemons: the first SIGTERM or SIGINT asks the process to finish its work, the second ends it.
///
/// Commands that stream until they are interrupted catch signals, too, so that they can write an end record. It tells
/// the reader that the stream is complete and was not cut off. The signal still ends them, see ``passOnTermination()``.
///
/// One-shot commands do not catch signals: the store is safe at any instant. Their child processes end with them, see
/// ``ProcessGroups``.
public enum Signals {
  private static let requested = Atomic<Int32>(0)
  private static let pipeEnd = Atomic<Int32>(-1)
  private static let readEnd = Atomic<Int32>(-1)
  private static let hangUps = Atomic(0)
  private static let secondsToFinish = Atomic<UInt32>(0)

  /// Starts to catch SIGTERM and SIGINT, and ignores SIGPIPE, so that writing to a closed socket returns an error.
  ///
  /// - Parameter seconds: the time left to finish after the first signal; 0 for no limit. After it, the signal ends the
  ///   process even while it waits, for example for a reader that does not read.
  /// - Returns: a descriptor that becomes readable on the first signal, for `poll` and event loops. You need not read
  ///   from it.
  public static func catchTermination(finishingWithin seconds: UInt32 = 0) throws(ToolError) -> Int32 {
    signal(SIGPIPE, SIG_IGN)
    return try catchOnly([SIGTERM, SIGINT], finishingWithin: seconds)
  }

  /// The same for a command that only says good-bye. Nothing else changes: a closed pipe ends it, and it ignores what it
  /// ignored before, as the background jobs of a shell do with SIGINT.
  package static func noticeTermination(finishingWithin seconds: UInt32) throws(ToolError) -> Int32 {
    let heeded = [SIGTERM, SIGINT].filter { number in
      var action = sigaction()
      sigaction(number, nil, &action)
      return unsafeBitCast(action.__sigaction_handler, to: Int.self) != unsafeBitCast(SIG_IGN, to: Int.self)
    }
    return try catchOnly(heeded, finishingWithin: seconds)
  }

  private static func catchOnly(_ numbers: [Int32], finishingWithin seconds: UInt32) throws(ToolError) -> Int32 {
    guard let pipe = Pipe() else { throw .system("cannot make a pipe", errno) }
    pipe.setNonblocking()
    // A signal handler must not initialise globals, so do it here.
    ProcessGroups.prepare()
    requested.store(0, ordering: .sequentiallyConsistent)
    pipeEnd.store(pipe.writeEnd, ordering: .sequentiallyConsistent)
    readEnd.store(pipe.readEnd, ordering: .sequentiallyConsistent)
    secondsToFinish.store(seconds, ordering: .sequentiallyConsistent)
    if seconds > 0 { signal(SIGALRM, Signals.handleTimeOver) }
    for number in numbers { signal(number, Signals.handle) }
    return pipe.readEnd
  }

  /// Lets a server go on when its terminal is closed. The commands that it starts still end by SIGHUP.
  public static func outliveTerminal() {
    // An ignored signal would stay ignored in them.
    _ = hangUpCount
    signal(SIGHUP) { _ in Signals.hangUps.add(1, ordering: .relaxed) }
  }

  /// How often SIGHUP has come since ``outliveTerminal()``.
  package static var hangUpCount: Int { hangUps.load(ordering: .relaxed) }

  /// Catches signals for a command that streams until it is interrupted; it has five seconds to write its end record.
  public static func catchEndOfStream() throws(ToolError) -> Int32 { try catchTermination(finishingWithin: 5) }

  /// Lets signals end the process at once again, for the rest of a command that had to catch them for a while.
  public static func release() { for number in [SIGTERM, SIGINT] { signal(number, SIG_DFL) } }

  /// The descriptor that ``catchTermination(finishingWithin:)`` returned; negative when signals are not caught.
  public static var terminationDescriptor: Int32 { readEnd.load(ordering: .relaxed) }

  /// The signal that asked the process to finish, or nil.
  public static var termination: Int32? {
    let number = requested.load(ordering: .relaxed)
    return number == 0 ? nil : number
  }

  /// After a caught signal, writes all output and ends the process by the same signal. The parent sees the same status
  /// as from a command that does not catch signals.
  public static func passOnTermination() throws(ToolError) {
    guard let number = termination else { return }
    try Output.standard().finish()
    ProcessGroups.endAll(andThisProcessBy: number)
  }

  private static let handle: @convention(c) (Int32) -> Void = { number in
    let saved = errno
    let isFirst = requested.compareExchange(expected: 0, desired: number, ordering: .relaxed).exchanged
    if isFirst {
      var byte: UInt8 = 0
      _ = write(pipeEnd.load(ordering: .relaxed), &byte, 1)
      alarm(secondsToFinish.load(ordering: .relaxed))
    } else {
      ProcessGroups.endAll(andThisProcessBy: number)
    }
    errno = saved
  }

  private static let handleTimeOver: @convention(c) (Int32) -> Void = { _ in
    ProcessGroups.endAll(andThisProcessBy: requested.load(ordering: .relaxed))
  }
}
