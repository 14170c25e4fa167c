import Glibc
import TestSupport
import Testing
import Transport

/// Servers with a low limit of open files.
@Suite(.timeLimit(.minutes(3))) struct OpenFileTests {
  /// The command with this limit of open files.
  private func limited(_ command: Command, to count: Int) -> Command {
    var command = command
    command.arguments = ["-c", "ulimit -n \(count) && exec \"$0\" \"$@\"", command.program] + command.arguments
    command.program = "/bin/sh"
    return command
  }

  /// The processor time of a process, in hundredths of a second.
  private func processorTime(of process: pid_t) throws -> Int {
    let line = try Command("cat", ["/proc/\(process)/stat"]).run().text
    let fields = line.split(separator: ")").last?.split(separator: " ") ?? []
    return (Int(fields[11]) ?? 0) + (Int(fields[12]) ?? 0)
  }

  @Test func connectionsWaitForFreeDescriptors() async throws {
    let store = try Store.withRegistry()
    let server = try Server(store, running: limited(store.command("rpc-serve", ["--listen", "127.0.0.1:0"]), to: 40))
    let client = try await server.client()
    var sockets = try (0..<40).map { _ in try PeerSocket(server.addresses[0]) }
    try await server.waitForMessage("ulimit")
    let before = try processorTime(of: server.process.process)
    // Existing connections are served, and the server does not retry `accept` in a busy loop.
    try await Task.sleep(for: .milliseconds(500))
    try await client.put(.named("meanwhile"))
    #expect(try processorTime(of: server.process.process) - before < 25)
    // The same is true while a command asks for the node's state.
    let status = try store.command("registry-admin", ["status"]).start()
    try await Task.sleep(for: .milliseconds(500))
    #expect(try processorTime(of: server.process.process) - before < 50)
    sockets.removeAll()
    let late = try await server.client()
    #expect(try await late.get("meanwhile") != nil)
    #expect(try status.finish().status == 0)
    late.close()
    client.close()
    #expect(server.messages.count == 2 && server.messages[0].contains("too many open files; this process may open 40"))
    try await server.expectSound()
  }

  @Test(arguments: [8, 12, 16, 20]) func tooFewOpenFilesAreReportedAtStart(count: Int) throws {
    let store = try Store.withRegistry()
    let commands = [
      ("rpc-serve", ["--listen", "127.0.0.1:0"]),
      ("rpc-serve", ["--key-file", "key", "--exec", "a=cat", "--listen", "127.0.0.1:0", "--timeout", "1s"]),
      ("hc-log", ["replicate", "--listen", "127.0.0.1:0", "--timeout", "1s"]),
    ]
    for (tool, arguments) in commands[..<(count < 16 ? 3 : 1)] {
      let result = try limited(store.command(tool, arguments), to: count).run()
      #expect(result.status == 7, "\(tool) \(arguments) \(result.messages)")
      #expect(result.messages.contains("oo many open files"), "\(result.messages)")
    }
  }
}
