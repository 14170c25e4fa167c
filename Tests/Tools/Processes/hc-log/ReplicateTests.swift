import Glibc
import JSON
import TestSupport
import Testing

/// `hc-log replicate` between processes that get signals, each with its own store.
@Suite struct ReplicateTests {
  /// A store with a log of these lines.
  static func store(_ name: String, lines: Int, from first: Int = 0) throws -> (store: Store, key: String) {
    let store = Store()
    let key = try store.log("create", name).lines[0]
    try append(store, name, first..<first + lines)
    return (store, key)
  }

  static func append(_ store: Store, _ name: String, _ numbers: Range<Int>) throws {
    let input = Array(numbers.map { "line \($0)\n" }.joined().utf8)
    #expect(try store.run("hc-log", ["append", name], input: input).status == 0)
  }

  /// Starts a process that listens, and returns it with its `KEY@ADDRESS`.
  static func listen(
    _ store: Store, _ arguments: [String], on address: String = "127.0.0.1:0"
  ) throws -> (process: RunningCommand, peer: String) {
    let process = try store.command(
      "hc-log", ["replicate", "--listen", address, "--timeout", "2m"] + arguments
    ).start()
    var peer = ""
    try process.wait { _, errors in
      for line in errors.split(separator: "\n") where line.hasPrefix("listening ") { peer = String(line.dropFirst(10)) }
      return !peer.isEmpty
    }
    return (process, peer)
  }

  static func connect(_ store: Store, _ peer: String, _ arguments: String...) throws -> Command.Result {
    try store.run("hc-log", ["replicate", "--connect", peer, "--timeout", "2m"] + arguments)
  }

  /// The content of a log, by key or name.
  func cat(_ store: Store, _ log: String) throws -> [String] { try store.log("cat", log).lines }

  @Test func blocksPassThroughAChainOfNodes() throws {
    let (first, key) = try Self.store("log", lines: 50)
    let (middle, last) = (Store(), Store())
    let (source, sourcePeer) = try Self.listen(first, ["--live"])
    let (relay, relayPeer) = try Self.listen(middle, ["--live", "--connect", sourcePeer, key])
    let (end, _) = try Self.listen(last, ["--live", "--connect", relayPeer, key])
    let reader = try last.command("hc-log", ["cat", "-f", key]).start()
    try reader.wait { output, _ in output.contains("line 49\n") }
    try Self.append(first, "log", 50..<60)
    try reader.wait { output, _ in output.contains("line 59\n") }
    #expect(try cat(middle, key) == cat(first, "log"))
    for process in [end, relay, source] {
      process.signal(SIGINT)
      #expect(try process.finish().status == 0)
    }
  }

  @Test func receivedBlocksSurviveAKill() throws {
    let count = 8_000
    let (near, key) = try Self.store("log", lines: count)
    let far = Store()
    let (server, peer) = try Self.listen(near, ["--live"])
    // Fewer bytes than the blocks alone have.
    let link = try StallingLink(to: peer, after: 60_000)
    let client = try far.command("hc-log", ["replicate", "--live", "--connect", link.peer, key]).start()
    func stored() throws -> UInt64 {
      try JSON(parsing: far.log("info", "--json", key).output).number("contiguousLength")
    }
    try eventually("the first blocks arrive") { (try? stored()) ?? 0 > 0 }
    client.signal(SIGKILL)
    _ = try withExtendedLifetime(link) { try client.finish() }
    let verified = try far.log("verify", "--json")
    let held = try JSON(parsing: verified.output).number("blocks")
    #expect(verified.status == 0 && held > 0 && held < count)
    let result = try Self.connect(far, peer, key, "--json")
    #expect(result.status == 0, "\(result.messages)")
    #expect(try JSON(parsing: Array(result.lines[0].utf8)).number("received") == UInt64(count) - held)
    #expect(try cat(far, key) == cat(near, "log"))
    server.signal(SIGTERM)
    #expect(try server.finish().status == 0)
  }

  @Test func killedServerIsDetected() throws {
    let (near, key) = try Self.store("log", lines: 10)
    let far = Store()
    // Another test could take the port of a dead server.
    let (server, peer) = try Self.listen(near, ["--live"], on: "unix:\(near.folder.file("socket"))")
    server.signal(SIGSTOP)
    let client = try far.command("hc-log", ["replicate", "--connect", peer, key]).start()
    // Mostly the handshake has begun by then. If not, the connection is refused, with the same status.
    usleep(200_000)
    server.signal(SIGKILL)
    let result = try withExtendedLifetime((near, far)) { try client.finish() }
    #expect(result.status == 3, "\(result.messages)")
    _ = try server.finish()
  }

  @Test func interruptedWaitEndsWithTheStatusOfTheSignal() throws {
    let store = try Store.withLog(["one"])
    let (waiting, _) = try Self.listen(store, [])
    waiting.signal(SIGINT)
    #expect(try withExtendedLifetime(store) { try waiting.finish() }.status == 128 + SIGINT)
  }
}
