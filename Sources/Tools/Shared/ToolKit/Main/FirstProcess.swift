import Glibc

/// What a tool does as process 1 of a container.
///
/// The kernel drops every signal that this process does not catch, and makes it the parent of all orphans. So the tool
/// goes on in a child, like anywhere else, and process 1 only passes signals on and collects what has ended.
enum FirstProcess {
  /// Returns in an ordinary process. It must be called before any thread starts.
  static func stepAside() throws(ToolError) {
    guard getpid() == 1 else { return }
    var (all, before) = (sigset_t(), sigset_t())
    sigfillset(&all)
    sigprocmask(SIG_BLOCK, &all, &before)
    defer { sigprocmask(SIG_SETMASK, &before, nil) }
    signal(SIGCHLD, SIG_DFL)
    let tool = forkProcess()
    if tool < 0 { throw .system("cannot start a process", errno) }
    if tool > 0 { attend(tool, signals: &all) }
    // A signal to our process group would arrive twice, and the second one cuts a clean stop short. But only that group
    // may read the terminal.
    let terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK)
    if terminal < 0 { setpgid(0, 0) } else { close(terminal) }
  }

  private static func attend(_ tool: pid_t, signals: inout sigset_t) -> Never {
    // The reader of --ready-fd may wait until every copy is closed.
    closefrom(3)
    while true {
      var (info, status) = (siginfo_t(), Int32())
      let number = sigwaitinfo(&signals, &info)
      // A terminal sends its keys to both processes, but its hang-up only to this one.
      let isFromKey = info.si_code == SI_KERNEL && number != SIGHUP && number != SIGCONT
      if number > 0, number != SIGCHLD, !isFromKey { kill(tool, number) }
      while case let ended = waitpid(-1, &status, WNOHANG), ended > 0 {
        if ended == tool { _exit(status & 0x7f == 0 ? status >> 8 : 128 + (status & 0x7f)) }
      }
    }
  }
}

/// `fork`, which Swift does not import.
@_silgen_name("fork") private func forkProcess() -> pid_t
