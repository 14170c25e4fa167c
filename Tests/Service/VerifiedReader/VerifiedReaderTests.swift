import Autobase
import ByteCoding
import Corestore
import DatabaseNode
import Hyperbee
import Hypercore
import HypercoreCrypto
import IndexEncoder
import Models
import Registry
import RegistryClient
import RegistryNode
import Synchronization
import TestSupport
import Testing
import Transport
import VerifiedReader

/// A reader and the node that it reads from, in one process.
@Suite struct VerifiedReaderTests {
  /// No DHT, and seen states in memory.
  final class Memory: ReaderEnvironment {
    var seen: [Fixed32: SeenState] = [:]
    let fetchedCount = Atomic(0)

    func connect(timeoutMilliseconds: UInt64) throws -> ConnectionPool {
      try ConnectionPool(as: .random(), timeoutMilliseconds: timeoutMilliseconds)
    }
    func prepare(_ loop: TransportLoop, for servers: [PeerAddress]) {}
    func announcers(of log: Fixed32, over connections: ConnectionPool, persists: Bool) -> [PeerAddress] { [] }
    func seenState(of key: Fixed32) -> SeenState? { seen[key] }
    func remember(_ state: SeenState, of key: Fixed32) { seen[key] = state }
    func report(_ event: ReadEvent) { if case .fetched = event { fetchedCount.add(1, ordering: .relaxed) } }
  }

  let folder = TemporaryDirectory()
  let memory = Memory()
  let node: DatabaseNode
  let base: Fixed32

  init() async throws {
    var configuration = DatabaseNode.Configuration(directory: folder.path + "/store")
    let writer = KeyPair.random()
    (configuration.listen, configuration.writers) = ([.tcp(host: "127.0.0.1", port: 0)], [writer.publicKey])
    configuration.isPublic = true
    node = try await DatabaseNode.start(configuration)
    let client = try await RegistryClient.connect(to: node.addresses[0], keyPair: writer)
    defer { client.close() }
    for number in 0..<50 {
      try await client.put(Entry(name: "m\(number)", driveKey: .random(), type: "text"))
    }
    try await client.waitUntilSigned()
    base = try await client.status().baseKey
  }

  private func registry(_ key: Fixed32, at servers: [PeerAddress]? = nil) throws -> RemoteRegistry {
    let nodes = RemoteNodes(memory, timeoutMilliseconds: 120_000)
    return try RemoteRegistry(
      .base(key, checkpoint: nil), .init(servers ?? node.addresses, nodes, awaitsSignatures: true))
  }

  @Test func aReadFetchesOnlyWhatItNeedsAndIsRemembered() async throws {
    let remote = try registry(base)
    let signed = try SignedRegistry(remote, remote.find())
    #expect(try signed.entries.get("m7")?.name == "m7")
    #expect(1..<Int(signed.length) / 2 ~= memory.fetchedCount.load(ordering: .relaxed))
    #expect(memory.seen[base]?.length == signed.length)
    #expect(try "\(signed.noVersions("m7")) \(signed.noVersions("x"))" == #"noVersions("m7") noModel("x")"#)
    await node.stop()
  }

  @Test func aNodeSendsAllBlocksOfAQuestion() async throws {
    let client = try RemoteNodes(memory, timeoutMilliseconds: 120_000).client(node.addresses)
    let status = try client.status()
    func ask(_ view: Fixed32, at length: UInt64) throws -> [UInt8] {
      try client.call(
        "prove-state", ProvenReadRequest([TreeRead(KeyRange(), count: 20)], of: view, at: length).encoded())
    }
    let excerpt = try Excerpt(decoding: ask(status.viewKey, at: status.signedLength))
    #expect(try Hyperbee(excerpt).range(limit: 20).collect().count == 20)
    #expect(throws: LogError.self) { try Hyperbee(excerpt).range().collect() }
    #expect(try ask(status.viewKey, at: status.signedLength + 1).isEmpty && ask(base, at: 2).isEmpty)
    // JavaScript nodes ignore the request.
    #expect(try StateReply(decoding: client.call("prove-state", Array("{}".utf8))).viewLength == status.viewLength)
    await node.stop()
  }

  @Test func anExcerptCountsOnlyUnderTheHeadOfTheCopy() async throws {
    await node.stop()
    let keyPair = KeyPair.random()
    func log(_ blocks: [[UInt8]]) throws -> Hypercore {
      let log = try Corestore.inMemory().get(keyPair: keyPair)
      try log.append(blocks)
      return log
    }
    let blocks = (0..<20).map { [UInt8($0)] }
    let (first, copy) = (try log(Array(blocks[..<13])), try Corestore.inMemory().get(key: log([]).key))
    try copy.apply(first.proof(for: ProofRequest(upgrade: .init(start: 0, length: 13), manifest: true)))
    #expect(try Excerpt(of: log(blocks), blocks: [2, 3, 12, 17]).store(in: copy) == [2, 3, 12])
    #expect(throws: MerkleError.self) { try Excerpt(of: log(blocks.reversed()), blocks: [9]).store(in: copy) }
    #expect(try copy.get(3) == [3] && !copy.has(9))
  }

  @Test func eachFailureHasItsCase() async throws {
    func failure(_ key: Fixed32, at servers: [PeerAddress]? = nil) -> String? {
      #expect(throws: ReadFailure.self) { try registry(key, at: servers).find() }.map {
        "\("\($0)".prefix { $0 != "(" })"
      }
    }
    #expect(failure(base, at: []) == "notAnnounced")
    #expect(failure(.random()) == "noChain")
    let remote = try registry(base)
    _ = try remote.view(of: remote.find())
    var later = try #require(memory.seen[base])
    later.length += 1
    memory.seen[base] = later
    #expect(failure(base) == "olderView")
    await node.stop()
    #expect(throws: NodeClient.NoAnswer.self) { try registry(base).find() }
  }

  @Test func aProofAnswersItsQuestionWithoutTheNode() async throws {
    let made = try ProofFile(registry(base))
    _ = try SignedRegistry(made).entries.get("m7")
    let bytes = try made.bytes()
    await node.stop()
    let signed = try SignedRegistry(ProofFile(bytes, name: "proof", base: base, checkpoint: nil))
    #expect(try signed.entries.get("m7")?.name == "m7")
    #expect(throws: ProofFile.Failure.self) { try (0..<50).map { try signed.entries.get("m\($0)") } }
    #expect(throws: ProofFile.Failure.self) { try ProofFile(bytes, name: "proof", base: .random(), checkpoint: nil) }
  }
}
