import Autobase
import CompactEncoding
import Corestore
import Glibc
import Hypercore
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// The reasons to wait that `registry-admin status` and `ab-linearize status` report, as far as a test can cause them.
/// Neither may report unfinished work as done.
@Suite struct WaitTests {
  /// The reasons that a node waits, according to both tools.
  private func waits(_ store: Store) throws -> (admin: [JSON], linearize: [JSON]) {
    let status = try JSON(parsing: store.run("ab-linearize", ["status", "--json"]).output)
    return (try store.status()["waits"]?.array ?? [], status["waits"]?.array ?? [])
  }

  private func keys(_ wait: JSON?) -> Set<String> { Set(wait?["from"]?.array?.compactMap(\.string) ?? []) }

  // MARK: Votes

  @Test func bothToolsNameTheSameVoters() throws {
    let cluster = try RegistryCluster(3)
    try cluster[0].append(.putEntry(cluster.entry("alone")))
    let others: Set = [cluster[1].name, cluster[2].name]
    let (admin, linearize) = try waits(cluster[0].store)
    let wait = try #require(admin.first { $0["reason"] == "votes" }, "\(admin)")
    #expect(keys(wait) == others && wait["needed"] == 1)
    #expect(keys(linearize.first { $0["for"] == "votes" }) == others)
    let text = try cluster[0].store.run("ab-linearize", ["status"]).text
    let names = wait["from"]?.array?.compactMap(\.string) ?? []
    #expect(text.contains("votes from 1 of: " + names.joined(separator: ", ")), "\(text)")
    let hex = try cluster[0].store.run("ab-linearize", ["status", "--hex"]).text
    let hexNames = try names.map { "\(try KeyIdentifier.decode($0))" }.joined(separator: ", ")
    #expect(hex.contains("votes from 1 of: " + hexNames), "\(hex)")
    let late = try cluster[0].store.run("ab-linearize", ["status", "--wait-indexed", "--timeout", "1ms"])
    #expect(late.status == 3 && late.messages.contains(cluster[1].name), "\(late.messages)")
  }

  /// A majority has voted. Each node named can now make the entry final alone, and no other node can.
  @Test(arguments: 0..<3) func nodesThatLackVotesAreNamed(helper: Int) throws {
    let cluster = try RegistryCluster(3)
    try cluster[0].append(.putEntry(cluster.entry("one")))
    try cluster[1].receive(from: cluster[0])
    #expect(try cluster[1].node.base.acknowledge())
    try cluster[0].receive(from: cluster[1])
    let (admin, linearize) = try waits(cluster[0].store)
    let wait = try #require(admin.first { $0["reason"] == "votes" }, "\(admin)")
    #expect(keys(wait) == [cluster[0].name, cluster[2].name] && wait["needed"] == 1)
    #expect(keys(linearize.first { $0["for"] == "votes" }) == keys(wait))
    let indexed = try cluster[0].node.base.status().writers.first { $0.isLocal }?.indexedLength ?? 0
    if helper == 2 {
      try cluster[2].receive(from: cluster[0])
      try cluster[2].receive(from: cluster[1])
    }
    if try cluster[helper].node.base.acknowledge(), helper != 0 { try cluster[0].receive(from: cluster[helper]) }
    let now = try cluster[0].node.base.status().writers.first { $0.isLocal }?.indexedLength ?? 0
    #expect((now > indexed) == (helper != 1))
  }

  /// The others have sent nothing since everything was final. Now the vote of either one is enough.
  @Test(arguments: [1, 2]) func eachNamedNodeCanHelp(helper: Int) throws {
    let cluster = try RegistryCluster(3)
    try cluster[0].append(.putEntry(cluster.entry("one")))
    let wait = try #require(try waits(cluster[0].store).admin.first { $0["reason"] == "votes" })
    #expect(keys(wait).contains(cluster[helper].name) && wait["needed"] == 1)
    func final() throws -> UInt64 { try cluster[0].node.base.status().writers.reduce(0) { $0 + $1.indexedLength } }
    let before = try final()
    try cluster[helper].receive(from: cluster[0])
    #expect(try cluster[helper].node.base.acknowledge())
    try cluster[0].receive(from: cluster[helper])
    #expect(try final() > before)
  }

  // MARK: Logs

  @Test func forkedLogIsReported() throws {
    let cluster = try RegistryCluster(2)
    let store = cluster[0].store
    #expect(try store.run("ab-linearize", ["status", "--check"]).status == 0)
    try cluster[0].node.store.get(key: cluster[1].key).freeze()
    let (admin, linearize) = try waits(store)
    #expect(admin.map { $0["reason"] } == ["frozen"] && keys(admin[0]) == [cluster[1].name])
    #expect(linearize.map { $0["for"] } == ["conflict"])
    #expect(linearize[0]["core"]?.string == cluster[1].name)
    let checked = try store.run("ab-linearize", ["status", "--check"])
    #expect(checked.status == 1)
    #expect(
      checked.text.contains(
        "the rest of the log of \(cluster[1].name), which is rejected: "
          + "its writer signed two conflicting histories"))
    #expect(try store.run("ab-linearize", ["status", "--wait-synced", "--timeout", "1ms"]).status == 3)
    // A removed writer is ignored.
    let healthy = try RegistryCluster(2)
    try healthy[0].append(.removeWriter(WriterKey(healthy[1].key)))
    try healthy.settle()
    try healthy[0].node.store.get(key: healthy[1].key).freeze()
    #expect(try healthy[0].store.run("ab-linearize", ["status", "--check"]).status == 0)
  }

  @Test func foreignBlockIsReported() throws {
    let cluster = try RegistryCluster(2)
    try cluster[1].node.store.get(key: cluster[1].key).append(block: [0xff, 0xff, 0xff])
    try cluster[0].receive(from: cluster[1])
    let (admin, linearize) = try waits(cluster[0].store)
    #expect(admin.map { $0["reason"] } == ["foreign-block"] && keys(admin[0]) == [cluster[1].name])
    #expect(linearize.map { $0["for"] } == ["frozen"])
    #expect(try cluster[0].store.run("ab-linearize", ["status", "--check"]).status == 1)
  }

  /// A node references another one that is not stored. The tools must notice this even though they do not order the
  /// nodes themselves.
  @Test func missingNodeIsReported() throws {
    let cluster = try RegistryCluster(3)
    try cluster[1].append(.putEntry(cluster.entry("one")))
    try cluster[2].receive(from: cluster[1])
    try cluster[2].append(.putEntry(cluster.entry("two")))
    try cluster[0].receive(cluster[2].key, from: cluster[2])
    let (admin, linearize) = try waits(cluster[0].store)
    let wait = try #require(admin.first { $0["reason"] == "missing-node" }, "\(admin)")
    #expect(keys(wait) == [cluster[1].name])
    #expect(linearize.contains { $0["for"] == "blocks" && $0["by"]?.string == cluster[2].name })
    try cluster[0].receive(cluster[1].key, from: cluster[1])
    #expect(try !waits(cluster[0].store).admin.contains { $0["reason"] == "missing-node" })
  }

  // MARK: Nodes

  /// A connected peer without logs of this registry is reported as such, and not as a missing peer.
  @Test func peerOfAnotherRegistryIsReported() throws {
    let cluster = try RegistryCluster(1)
    let server = try Server(cluster[0].store)
    let store = Store()
    let wrong = KeyIdentifier.encode(Fixed32([UInt8](repeating: 7, count: 32)) ?? Fixed32())
    #expect(try store.run("registry-admin", ["init", "--bootstrap", wrong]).status == 0)
    let lost = try Server(store, ["--peer", server.name])
    var status = JSON.null
    try eventually("the peer is connected") {
      status = try store.status()
      return status["peers"]?[0]?["connected"] == true
    }
    let text = try #require(status["waits"]?.array?.first { $0["reason"] == "peer" }?["text"]?.string)
    #expect(text.contains(server.name) && text.contains("has none of the registry's logs"), "\(text)")
    #expect(!text.contains("none is connected"), "\(text)")
    try lost.stop()
    try server.stop()
  }

  @Test func removedWritersAreIgnored() throws {
    let cluster = try RegistryCluster(3)
    try cluster[0].append(.removeWriter(WriterKey(cluster[2].key)))
    try cluster.settle()
    let process = try Server(cluster[0].store).process
    process.signal(SIGUSR1)
    try process.wait { _, errors in errors.contains("waits for") && errors.hasSuffix("\n") }
    let text = String(decoding: process.errors, as: UTF8.self)
    let waits = try #require(text.split(separator: "waits for ", maxSplits: 1).last)
    #expect(waits.hasPrefix("a peer: none is connected") && !waits.contains(cluster[2].name), "\(text)")
    process.signal(SIGTERM)
    #expect(try process.finish().status == 0)
  }

  @Test func hangingNodeIsReported() throws {
    let cluster = try RegistryCluster(1)
    let store = cluster[0].store
    let process = try Server(store).process
    #expect(try store.admin("status", "--wait-synced", "--timeout", "10m").status == 0)
    process.suspend()
    defer { process.signal(SIGCONT) }
    // Each command adds a connection to the queue of the socket, until the queue is full.
    for _ in 0..<24 { #expect(try store.admin("status", "--wait-synced", "--timeout", "1ms").status == 3) }
    let result = try store.admin("status", "--wait-synced", "--timeout", "300ms")
    #expect(result.status == 3 && result.text.isEmpty)
    #expect(
      result.messages.contains("timed out after 300ms: the node has not synced")
        && result.messages.contains("to answer"))
    // Both commands wait for the node in vain, so they run side by side.
    let text = try store.command("registry-admin", ["status"]).start()
    let status = try store.status()
    #expect(status["running"] == true && status["synced"] == false)
    #expect(status["waits"]?.array?.map { $0["reason"] } == ["node"])
    #expect(try text.finish().text.contains("does not answer"))
    process.signal(SIGCONT)
    #expect(try store.admin("status", "--wait-synced", "--timeout", "10m").status == 0)
    process.signal(SIGTERM)
    #expect(try process.finish().status == 0)
  }

  @Test(.enabled(if: Store.mount != nil, "mounting needs root or user name spaces"))
  func fullDiskIsReportedByAllTools() throws {
    let store = Store()
    let result = try store.shell(
      """
      mkdir disk && \(Store.mount!) bash -c '
        mount -t tmpfs -o size=4m none disk
        export HYPERTOOLS_STORE=disk/store
        registry-admin init >/dev/null
        mkfifo ready
        rpc-serve --listen unix:socket --allow-write \(Tester.key) --ready-fd 3 2>log 3>ready & server=$!
        read answer <ready
        export HYPERTOOLS_IDENTITY=\(Tester.identity) HYPERTOOLS_SERVER=$(sed -n "s/^listening //p" log)
        ab-linearize status --check >/dev/null; echo $?
        head -c 8000000 /dev/zero >disk/ballast 2>/dev/null
        ab-linearize status --check >text; echo $?
        grep -o "space on the disk" text
        ab-linearize status --json | jq -c "[.waits[].for]"
        registry-admin status --json | jq -c "[.waits[].reason]"
        rpc-call node-status | jq -r .waits | grep -o "space on the disk"
        printf "{\\"name\\":\\"e\\",\\"driveKey\\":\\"%064d\\",\\"type\\":\\"t\\",\\"description\\":\\"%0800000d\\"}" 7 7 >entry
        rpc-call --batch put-entry <entry >answer; echo $?
        rm disk/ballast
        rpc-call --batch put-entry <entry >/dev/null; echo $?
        kill $server; wait $server; echo $?
      '
      """)
    let expected = """
      0
      1
      space on the disk
      ["disk-full"]
      ["disk-full"]
      space on the disk
      3
      0
      0

      """
    #expect(result.text == expected, "\(result.messages)")
  }
}
