import Glibc
import TestSupport
import Testing
import Transport

/// Servers with a low limit of open files.
@Suite(.timeLimit(.minutes(5))) struct OpenFileTests {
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
    let server = try Server(
      store, running: limited(store.command("rpc-serve", ["--listen", "127.0.0.1:0"] + Tester.options), to: 40))
    let client = try await server.client()
    var sockets = try (0..<40).map { _ in try PeerSocket(server.addresses[0]) }
    try await server.waitForMessage("ulimit")
    /// The server does not retry `accept` in a busy loop.
    func expectRest() async throws {
      let before = try processorTime(of: server.process.process)
      try await Task.sleep(for: .milliseconds(400))
      #expect(try processorTime(of: server.process.process) - before < 15)
    }
    try await expectRest()
    // Existing connections are served.
    try await client.put(.named("meanwhile"))
    // The same is true while a command asks for the node's state.
    let status = try store.command("registry-admin", ["status"]).start()
    try await expectRest()
    sockets.removeAll()
    let late = try await server.client()
    #expect(try await late.get("meanwhile") != nil)
    #expect(try status.finish().status == 0)
    late.close()
    client.close()
    #expect(
      server.messages.count == 2 && server.messages[0].contains("too many open files; the limit for this process is 40")
    )
    try await server.expectSound()
  }
}
