import Glibc

/// Starts a program that outlives this process and its terminal.
package enum DetachedProcess {
  /// `POSIX_SPAWN_SETSID`, which Swift does not import.
  private static let newSession: Int32 = 0x80

  /// The program has no input, and none of our descriptors but the two given ones: a pipe to our caller must end with us.
  ///
  /// - Parameters:
  ///   - output: its standard output and standard error.
  ///   - number: the lowest descriptor after those, at which it finds `descriptor`.
  package static func start(
    _ program: String, _ arguments: [String], output: Int32, passing descriptor: Int32, as number: Int32
  ) throws(ToolError) -> Int32 {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    for (ours, theirs) in [(output, 1), (output, 2), (descriptor, number)] {
      posix_spawn_file_actions_adddup2(&actions, ours, theirs)
    }
    posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
    _ = addCloseFrom(&actions, number + 1)
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    posix_spawnattr_setflags(&attributes, Int16(newSession))

    let words = arguments.map { (word: String) in strdup(word) } + [nil]
    defer { for word in words { free(word) } }
    var process = pid_t()
    let code = posix_spawnp(&process, program, &actions, &attributes, words, environ)
    guard code == 0 else { throw .system("cannot start \(program)", code) }
    return process
  }
}
