import CompactEncoding
import HypercoreCrypto
import JSON
import Registry
import TestSupport
import Testing

/// Operators make mistakes while one of three nodes is lost.
@Suite struct OperatorTests {
  /// A cluster of `anna`, `ben` and `carla`, added by their names.
  private func cluster(isHasty: Bool = false) async throws -> [ClusterNode] {
    let anna = try ClusterNode(options: ["--name", "anna"], isHasty: isHasty)
    let base = try await anna.status().baseKey
    let ben = try ClusterNode(bootstrap: base, peers: [anna], options: ["--name", "ben"], isHasty: isHasty)
    let carla = try ClusterNode(bootstrap: base, peers: [anna, ben], options: ["--name", "carla"], isHasty: isHasty)
    for (node, name) in [(ben, "ben"), (carla, "carla")] {
      try admit(name, at: anna)
      try await node.waitForMessage("I have become an indexer to the autobase")
    }
    try await Cluster.waitUntilFormed([anna, ben, carla])
    return [anna, ben, carla]
  }

  /// Adds a node by its name, as soon as the name is known.
  private func admit(_ name: String, at node: ClusterNode) throws {
    try eventually("\(name) is heard of") { try node.admin("add-writer", "--dry-run", name).status == 0 }
    let result = try node.admin("add-writer", name)
    #expect(result.status == 0 && result.text.contains("(\(name))"), "\(result.messages)")
  }

  @Test func wrongRotationIsRefused() async throws {
    let nodes = try await cluster()
    let (anna, ben, carla) = (nodes[0], nodes[1], nodes[2])
    let dora = try ClusterNode(
      bootstrap: try await anna.status().baseKey, peers: [anna, ben], options: ["--name", "dora"])
    try eventually("all is well") { try ben.admin("status", "--check").status == 0 }
    try eventually("all are up") { try anna.admin("doctor", "--quick").text.contains("ok    members   all 3 are up") }

    // A node that is online is replaced only with --live.
    try eventually("dora is heard of") { try anna.admin("rotate", "--dry-run", "--live", "ben", "dora").status == 0 }
    let living = try anna.admin("rotate", "--dry-run", "ben", "dora")
    #expect(living.status == 5)
    #expect(living.messages.contains("(ben), is still up") && living.messages.contains("--live"), "\(living.messages)")
    // The usual 10 s, times the factor of `admin`.
    #expect(living.messages.contains("if that member has only just failed, try again in 100 s"), "\(living.messages)")

    let (lost, silent) = (try await carla.localKey(), KeyIdentifier.encode(try await carla.localKey()))
    try carla.crash()
    // Once the connection has ended, the command waits until it is known that carla is silent.
    try eventually("the loss is noticed") {
      try anna.admin("rotate", "--dry-run", "ben", "dora").messages.contains("writes would no longer be signed")
    }
    #expect(try anna.admin("status", "--json").text.contains(#""presence":"silent""#))
    try ben.waitUntilSilent(1)
    // Without carla and ben, anna would be alone.
    for arguments in [["rotate", "ben", "dora"], ["rotate", "--live", "ben", "dora"], ["remove-writer", "ben"]] {
      let result = try anna.admin(arguments)
      let refusal = arguments[0] == "rotate" ? "writes would no longer be signed" : "signing would stop"
      #expect(result.status == 5 && result.messages.contains(refusal), "\(result.messages)")
      #expect(result.messages.contains("\(silent) (carla)"))
    }
    let refused = try anna.admin("rotate", "ben", "dora")
    #expect(
      refused.messages.contains("did you mean the member \(silent) (carla), which is silent"), "\(refused.messages)")
    #expect(refused.text.contains("(carla, silent, last heartbeat "), "\(refused.text)")
    #expect(try await anna.status().indexerCount == 3, "nothing was appended")

    // `status --check` names the missing node.
    let check = try ben.admin("status", "--check", "--json")
    #expect(check.status == 1 && check.messages.contains("\(silent) (carla) is silent"), "\(check.messages)")
    let status = try JSON(parsing: check.output)
    #expect(status["problems"]?.array?.map { $0["reason"] } == ["silent"])
    #expect(status["name"] == "ben" && status["problems"]?[0]?["from"] == [.string(silent)])
    let writers = try #require(status["writers"]?.array)
    #expect(writers.first { $0["name"] == "carla" }?["up"] == false)
    #expect(writers.filter { $0["up"] == true }.count == 2)
    #expect(try ben.admin("status").status == 0, "without --check, the status is still 0")
    let doctor = try anna.admin("doctor", "--quick")
    #expect(doctor.status == 0 && doctor.text.contains("warn  members   \(silent) (carla) is silent"), "\(doctor.text)")
    try await ben.waitForMessage("rpc-serve: the member \(silent) (carla) is silent")

    // The right command succeeds, and reports when the change is complete.
    let result = try anna.admin("rotate", "carla", "dora")
    #expect(result.status == 0 && result.text.contains("Successfully replaced"), "\(result.text)\(result.messages)")
    try await dora.waitForMessage("I have become an indexer to the autobase")
    for node in [anna, ben, dora] {
      try await node.wait("the new three") { status in
        let indexers = (status.writers ?? []).filter(\.isIndexer).map(\.key)
        return indexers.count == 3 && !indexers.contains(lost)
      }
    }
    try eventually("all is well again") { try ben.admin("status", "--check").status == 0 }

    // The replaced node has written before, so it would count as an indexer at once. It may replace another node only
    // after it has been started.
    let back = try anna.admin("rotate", "--live", "ben", silent)
    #expect(
      back.status == 5 && back.messages.contains("first start the new node \(silent) (carla)"), "\(back.messages)")
  }

  /// After `--force`, the message says what is still missing.
  @Test func forceReportsWhatIsMissing() async throws {
    let nodes = try await cluster(isHasty: true)
    let (anna, ben, carla) = (nodes[0], nodes[1], nodes[2])
    for node in [ben, carla] { try node.crash() }
    try anna.waitUntilSilent(2)
    let result = try anna.admin("rotate", "--force", "ben", strangerKey)
    #expect(result.status == 0 && !result.text.contains("Successfully"), "\(result.text)")
    #expect(result.text.contains("not in effect yet:\nit is waiting for votes from 1 of: "), "\(result.text)")
    #expect(
      try await anna.status().indexerCount == 3 || anna.admin("status").text.contains("of which 2 must vote"))
    let check = try anna.admin("status", "--check")
    #expect(check.status == 1 && check.messages.contains("no write can be signed"), "\(check.messages)")
  }

  @Test func ambiguousNamesAreRefused() async throws {
    let anna = try ClusterNode(options: ["--name", "anna"])
    let base = try await anna.status().baseKey
    let twins = try (0..<2).map { _ in try ClusterNode(bootstrap: base, peers: [anna], options: ["--name", "twin"]) }
    func dry() throws -> String { try anna.admin("add-writer", "--dry-run", "twin").messages }
    try eventually("both are heard of") { try dry().contains("2 nodes are called twin") }
    #expect(try anna.admin("add-writer", "twin").status == 2)
    #expect(try anna.admin("add-writer", "nobody").messages.contains("no node is called nobody"))
    // The key works. After that, the name is no longer ambiguous.
    #expect(try anna.admin("add-writer", KeyIdentifier.encode(try await twins[0].localKey())).status == 0)
    #expect(try anna.admin("add-writer", "--dry-run", "twin").status == 0)
    let wrong = try anna.store.run("rpc-serve", ["--name", "not a name"])
    #expect(wrong.status == 2)
  }
}
