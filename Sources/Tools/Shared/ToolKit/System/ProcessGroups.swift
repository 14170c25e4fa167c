import Glibc
import Synchronization

/// The process groups of running commands, to kill them when a signal or `exit` ends this process. Commands in their
/// own groups do not get the terminal's signals, and would outlive their parent.
///
/// SIGKILL cannot be caught. After it, a command only notices the end of its input.
public enum ProcessGroups {
  /// The ids of the groups; 0 marks a free place. Atomics, since a signal handler must not take locks. When more
  /// commands run than there are places, only ``ChildProcess`` ends the rest.
  private static let places = InlineArray<256, Atomic<pid_t>> { _ in Atomic(0) }
  private static let isArmed = Atomic(false)
  private static let hasEndedAll = Atomic(false)

  /// Whether this process has killed its commands, and is about to end. Other threads still run for a moment.
  package static var isEnding: Bool { hasEndedAll.load(ordering: .sequentiallyConsistent) }

  /// Kills the groups when this process exits, or when SIGTERM, SIGINT, SIGHUP or SIGQUIT ends it. Signals that are
  /// ignored or have a handler stay as they are. Call this before starting commands.
  public static func endWithThisProcess() {
    guard isArmed.compareExchange(expected: false, desired: true, ordering: .relaxed).exchanged else { return }
    prepare()
    atexit { ProcessGroups.endAll() }
    for number in [SIGTERM, SIGINT, SIGHUP, SIGQUIT] {
      var action = sigaction()
      guard sigaction(number, nil, &action) == 0, action.isDefault else { continue }
      signal(number, ProcessGroups.handle)
    }
  }

  private static let handle: @convention(c) (Int32) -> Void = { number in
    let saved = errno
    // The signal is blocked until the handler returns, and then ends the process.
    ProcessGroups.endAll(andThisProcessBy: number)
    errno = saved
  }

  /// Initialises the globals that a signal handler uses.
  static func prepare() { _ = (places[0].load(ordering: .relaxed), isEnding) }

  /// Kills all groups; safe in a signal handler.
  static func endAll() {
    hasEndedAll.store(true, ordering: .sequentiallyConsistent)
    for index in places.indices {
      let group = places[index].exchange(0, ordering: .relaxed)
      if group > 1 { kill(-group, SIGKILL) }
    }
  }

  static func endAll(andThisProcessBy number: Int32) {
    endAll()
    signal(number, SIG_DFL)
    raise(number)
  }

  static func add(_ group: pid_t) {
    for index in places.indices
    where places[index].compareExchange(expected: 0, desired: group, ordering: .relaxed).exchanged { return }
  }

  static func remove(_ group: pid_t) {
    for index in places.indices
    where places[index].compareExchange(expected: group, desired: 0, ordering: .relaxed).exchanged { return }
  }

  /// Runs `body` with the ending signals blocked on this thread, so that no signal arrives between the start of a
  /// command and its registration.
  static func uninterrupted<R, E>(_ body: () throws(E) -> R) throws(E) -> R {
    var signals = sigset_t()
    sigemptyset(&signals)
    for number in [SIGTERM, SIGINT, SIGHUP, SIGQUIT] { sigaddset(&signals, number) }
    var before = sigset_t()
    pthread_sigmask(SIG_BLOCK, &signals, &before)
    defer { pthread_sigmask(SIG_SETMASK, &before, nil) }
    return try body()
  }
}

extension sigaction {
  fileprivate var isDefault: Bool { unsafeBitCast(__sigaction_handler.sa_handler, to: Int.self) == 0 }
}
