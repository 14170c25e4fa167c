import Glibc
import TestSupport
import Testing

/// `rpc-call` with a registry's node that is killed.
@Suite struct RpcNodeTests {
  /// A store with a registry, and its running node.
  private struct Node {
    let store: Store
    let process: RunningCommand
    let server: String

    init(_ store: Store) throws {
      self.store = store
      let arguments = ["--listen", "unix:" + store.folder.file("socket")] + Tester.options
      process = try store.command("rpc-serve", arguments).start()
      try process.wait { _, errors in errors.hasPrefix("listening ") && errors.contains("\n") }
      server = String(decoding: process.errors, as: UTF8.self).split(separator: "\n")[0].dropFirst(10).description
    }

    func call(_ arguments: String..., input: [UInt8] = []) throws -> Command.Result {
      try rpcCall(["--server", server] + arguments, input: input)
    }
  }

  private func lines(_ names: some Sequence<Int>) -> [UInt8] {
    let key = String(repeating: "ab", count: 32)
    return Array(names.map { "{\"name\":\"model \($0)\",\"driveKey\":\"\(key)\",\"type\":\"t\"}\n" }.joined().utf8)
  }

  @Test func acknowledgedEntriesSurviveAKill() throws {
    let store = try Store.withRegistry()
    let first = try Node(store)
    let caller = try rpcCommand(["--server", first.server, "--retries", "0", "--batch", "put-entry"]).start()
    try caller.send(lines(0..<300))
    try caller.wait { output, _ in output.split(separator: "\n").count > 20 }
    first.process.signal(SIGKILL)
    // The lock is released when the process ends, which takes a moment.
    _ = try first.process.finish()
    let result = try caller.finish(input: lines(300..<5000))
    // The status is 4 if writes were in flight, since their fate is unknown.
    #expect([3, 4].contains(result.status), "\(result.messages)")
    let acks = result.lines.filter { $0.contains("\"ok\":true") }
    #expect(acks.count >= 20)
    let second = try Node(store)
    let found = try second.call("--batch", "get-entry", input: Array(acks.joined(separator: "\n").utf8))
    #expect(found.status == 0 && found.lines.count == acks.count)
  }

  @Test func callerRetriesARestartedNode() throws {
    let store = try Store.withRegistry()
    let first = try Node(store)
    let caller = try rpcCommand([
      "--server", first.server, "--retries", "100", "--batch", "put-entry",
    ]).start()
    try caller.send(lines(0..<100))
    try caller.wait { output, _ in output.split(separator: "\n").count == 100 }
    first.process.signal(SIGKILL)
    _ = try first.process.finish()
    try caller.send(lines(100..<200))
    let second = try Node(store)
    let result = try caller.finish(input: lines(200..<300))
    #expect(result.status == 0, "\(result.messages)")
    #expect(result.lines == (0..<300).map { "{\"ok\":true,\"name\":\"model \($0)\"}" })
    #expect(try second.call("get-entry", "{\"name\":\"model 299\"}").status == 0)
  }
}
