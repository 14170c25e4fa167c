import CompactEncoding
import Glibc
import HypercoreCrypto
import ProtomuxRPC
import Registry
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(5))) struct RpcServeBadInputTests {
  /// Many kinds of invalid peers connect to one server, which must still answer after each of them.
  @Test func invalidPeersDoNotDisturbTheServer() async throws {
    let server = try Server(try Store.withRegistry())
    let address = server.addresses[0]
    let client = try await server.client()
    try await client.put(.named("before"))
    var generator = SeededGenerator(seed: 31)
    let garbage: [[UInt8]] = [
      generator.bytes(1), generator.bytes(1000), generator.bytes(100_000), [32, 0, 0] + generator.bytes(32),
      [32, 0, 0] + generator.bytes(5000), Array("GET / HTTP/1.1\r\n\r\n".utf8),
      // Frames of 16 MB: only the header, and with the whole body.
      [0xff, 0xff, 0xff], [0xff, 0xff, 0xff] + [UInt8](repeating: 0, count: 16 << 20),
      [UInt8](repeating: 0, count: 100_000),
    ]
    for bytes in garbage {
      let peer = try PeerSocket(address)
      peer.write(bytes)
      #expect(try await client.get("before") != nil)
    }
    // Silent peers and an incomplete handshake do not block other callers.
    let silent = try (0..<20).map { _ in try PeerSocket(address) }
    let half = try PeerSocket(address)
    half.write([32, 0, 0, 1, 2, 3])
    #expect(try await client.get("before") != nil)
    #expect(silent[0].waitForEnd())
    #expect(half.waitForEnd())
    client.close()
    try await server.expectSound()
    #expect(server.messages == [])
  }

  @Test func oversizedFramesAfterTheHandshakeAreRefused() async throws {
    let server = try Server(try Store.withRegistry())
    let client = try await server.client()
    await #expect(throws: RPCError.self) {
      try await client.call("put-entry", [UInt8](repeating: 7, count: 10 << 20))
    }
    let other = try await server.client()
    #expect(try await other.status().writable)
    other.close()
    try await server.expectSound()
  }

  @Test func malformedRequestsAreRefused() async throws {
    let server = try Server(try Store.withRegistry())
    let client = try await server.client()
    try await client.put(.named("before"))
    var generator = SeededGenerator(seed: 37)
    let good = Entry.named("mangled", description: "about it").encoded()
    let truncated = good.indices.map { Array(good[..<$0]) }
    let random = (0..<50).map { generator.bytes($0) }
    var refused = 0
    for value in truncated + random {
      for method in ["put-entry", "delete-entry", "get-entry", "get-entry-by-drive-key", "list-entries"] {
        do {
          _ = try await client.call(method, value)
        } catch {
          refused += 1
          #expect([.decodeError, .requestError].contains(error.code), "\(method) \(value): \(error)")
        }
      }
    }
    #expect(refused > truncated.count)
    await #expect(throws: RPCError.unknownMethod("no-such")) { try await client.call("no-such", good) }
    await #expect(throws: RPCError.unknownMethod("")) { try await client.call("", good) }
    #expect(try await client.get("before") == .named("before"))
    client.close()
    try await server.expectSound()
  }

  @Test func oversizedEntriesAreRefused() async throws {
    let server = try Server(try Store.withRegistry())
    let client = try await server.client()
    let most = 1 << 20
    let overhead = Entry.named("e", description: String(repeating: "x", count: most)).encoded().count - most
    for (length, fits) in [(most - overhead, true), (most - overhead + 1, false), (3 << 20, false)] {
      let entry = Entry.named("e", description: String(repeating: "x", count: length))
      do {
        try await client.put(entry)
        #expect(fits)
      } catch let error as RPCError {
        #expect(!fits)
        #expect(error.cause?.code == "TOO_LARGE")
      }
      #expect(try await client.get("e")?.description?.count == most - overhead)
    }
    await #expect(throws: RPCError.self) { try await client.put(.named("")) }
    client.close()
    try await server.expectSound()
  }

  /// The command prefix with which this test can mount a file system: as root or in a user namespace; nil when it
  /// cannot.
  private static let mount: String? = ["unshare -m", "unshare -Urm"].first { way in
    (try? Store().shell("mkdir disk && \(way) mount -t tmpfs none disk").status) == 0
  }

  /// While the disk is full, writes fail and reads work. With free space, writes work again without a restart.
  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func serverSurvivesAFullDisk() async throws {
    let store = Store()
    let folder = store.folder
    var command = try store.command("rpc-serve", [])
    command.program = "/bin/bash"
    command.environment["PATH"] = "\(Command.toolFolder):/usr/sbin:/usr/bin:/sbin:/bin"
    command.arguments = [
      "-c",
      """
      mkdir disk && \(Self.mount!) bash -c '
        mount -t tmpfs -o size=3m none disk
        export HYPERTOOLS_STORE=disk/store
        registry-admin init >/dev/null
        head -c 1000000 /dev/zero >disk/ballast
        rpc-serve --listen unix:socket --allow-write \(Tester.key) & server=$!
        read line
        rm disk/ballast
        echo released
        read line
        kill $server
        wait $server
        echo status $?
        hc-log verify && echo sound
      '
      """,
      "--listen",
    ]
    let server = try Server(store, running: command)
    let client = try await RPCClient.connect(to: .unix(path: folder.file("socket")), serverKey: server.key)
    var stored: [String] = []
    var failures = 0
    for number in 0..<200 where failures < 5 {
      let entry = Entry.named("e\(number)", description: String(repeating: "x", count: 50_000))
      do {
        try await client.put(entry)
        stored.append(entry.name)
      } catch let error as RPCError {
        failures += 1
        #expect(error.code == .requestError && error.cause?.code == "STORE_ERROR", "\(error)")
      }
      // Reads still work.
      if let last = stored.last { #expect(try await client.get(last) != nil) }
    }
    #expect(failures == 5 && !stored.isEmpty)
    try server.process.send([0x0a])
    try server.process.wait { output, _ in output == "released\n" }
    try await client.put(.named("after"))
    for name in stored + ["after"] { #expect(try await client.get(name) != nil, "\(name)") }
    client.close()
    let result = try server.process.finish()
    #expect(result.text == "released\nstatus 0\nsound\n", "\(result.messages)")
    #expect(result.messages.contains("rpc-serve: error: the store failed: no space left for"))
    #expect(result.messages.split(separator: "\n").count { $0.contains("the store failed") } == 1)
    #expect(result.messages.contains("rpc-serve: the store works again"))
  }

  @Test(.enabled(if: mount != nil, "mounting needs root or user name spaces"))
  func readOnlyFolderIsReported() throws {
    let store = try Store.withRegistry()
    let result = try store.shell(
      """
      \(Self.mount!) bash -c 'mount --bind store store && mount -o remount,ro,bind store && rpc-serve --listen unix:s'
      echo $?
      """)
    #expect(result.text == "7\n", "\(result.messages)")
    #expect(result.messages.hasPrefix("rpc-serve: error: "))
    #expect(try store.log("verify").status == 0)
  }
}
