import Autobase
import ByteCoding
import Corestore
import DatabaseNode
import Hypercore
import HypercoreCrypto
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
  final class Memory: Surroundings {
    var seen: [Fixed32: SeenState] = [:]
    let fetchedCount = Atomic(0)

    func connect(timeoutMilliseconds: UInt64) throws -> NodeConnections {
      try NodeConnections(as: .random(), timeoutMilliseconds: timeoutMilliseconds)
    }
    func prepare(_ loop: TransportLoop, for servers: [PeerAddress]) {}
    func announcers(of log: Fixed32, over connections: NodeConnections, persists: Bool) -> [PeerAddress] { [] }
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
