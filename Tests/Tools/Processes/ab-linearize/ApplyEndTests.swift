import Glibc
import TestSupport
import Testing

/// A signal that ends a command ends its program, too.
@Suite struct ApplyEndTests {
  private let store = Store()

  private static let verbs: [[String]] = [
    ["view", "--input", "in"], ["follow", "--init", "--once"], ["follow", "--init"],
  ]

  private func prepare() throws {
    let result = try store.run("ab-linearize", ["append", "--local-input", "in", "--create", "a", "b"])
    guard result.status == 0 else { throw CommandError("append: \(result.messages)") }
  }

  /// A program that hangs, after it saved its own process id and that of a child.
  private var hanging: String { "echo $$ >one; { sleep 600 & echo $! >two; }; mv two three; sleep 600; true" }

  /// The process ids that ``hanging`` saved.
  private func numbers() throws -> [pid_t] {
    try eventually("the program starts") { access(store.folder.file("three"), F_OK) == 0 }
    return try ["one", "three"].map { name in
      let text = String(decoding: try readFile(store.folder.file(name)), as: UTF8.self)
      return try #require(pid_t(text.dropLast()))
    }
  }

  /// Whether a process has ended; a zombie counts, too.
  private func hasEnded(_ process: pid_t) -> Bool {
    guard let bytes = try? readFile("/proc/\(process)/stat") else { return true }
    // The format is "number (name) state …".
    return String(decoding: bytes, as: UTF8.self).split(separator: ")").last?.hasPrefix(" Z") == true
  }

  @Test(arguments: ApplyEndTests.verbs, [SIGTERM, SIGINT, SIGHUP])
  func signalEndsTheProgramToo(verb: [String], signal: Int32) throws {
    try prepare()
    let process = try store.command("ab-linearize", verb + ["--apply", hanging]).start()
    let numbers = try numbers()
    process.signal(signal)
    let result = try process.finish()
    if verb.contains("--init"), !verb.contains("--once"), signal != SIGHUP {
      // `follow` gives the current work one second to finish.
      #expect(result.status == 3 && result.messages.contains("within a second after hypertools was told to stop"))
    } else {
      #expect(result.status == 128 + signal, "\(result.messages)")
    }
    try eventually("the program and its child end") { numbers.allSatisfy(hasEnded) }
  }

  @Test func secondSignalEndsFollowAtOnce() throws {
    let process = try store.command("ab-linearize", ["follow", "--init", "--apply", hanging]).start()
    let numbers = try numbers()
    // Both signals must arrive within the second that the first one leaves. Two equal ones would be merged.
    process.suspend()
    for signal in [SIGTERM, SIGINT, SIGCONT] { process.signal(signal) }
    #expect([128 + SIGTERM, 128 + SIGINT].contains(try process.finish().status))
    try eventually("the program and its child end") { numbers.allSatisfy(hasEnded) }
  }
}
