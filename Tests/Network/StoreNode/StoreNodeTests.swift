import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import StoreNode
import TestSupport
import Testing
import Transport

@Suite struct StoreNodeTests {
  /// Starts a node that listens, and has a log with one block.
  private func writer(
    in folder: TemporaryDirectory, allowed: Set<Fixed32>? = nil
  ) async throws -> (node: StoreNode, key: Fixed32) {
    let node = try await StoreNode.start(
      directory: folder.file("a"), listen: [try #require(TransportAddress("127.0.0.1:0"))], allowed: allowed)
    let key = try await node.run { store in
      let log = try store.get(name: "events")
      try log.append([Array("one".utf8)])
      return log.key
    }
    return (node, key)
  }

  @Test func nodesExchangeTheirLogs() async throws {
    let folder = TemporaryDirectory()
    let (writer, key) = try await writer(in: folder)
    let reader = try await StoreNode.start(directory: folder.file("b"), peers: writer.addresses)
    try await reader.follow(key)
    func blocks() async throws -> [[UInt8]] {
      try await reader.run { store in
        let log = try store.get(key: key)
        return try (0..<log.contiguousLength).map { try log.block(at: $0) }
      }
    }
    try await eventually("the first block") { try await blocks() == [Array("one".utf8)] }
    // By the node itself, and by another process.
    try await writer.run { try $0.get(name: "events").append([Array("two".utf8)]) }
    try await eventually("the second block") { try await blocks().count == 2 }
    try Corestore(directory: folder.file("a")).get(name: "events").append([Array("three".utf8)])
    try await eventually("the third block") { try await blocks().last == Array("three".utf8) }
    let peers = await reader.peers()
    let isConnected = if case .connected = peers.first?.state { true } else { false }
    #expect(isConnected, "\(peers)")
    await reader.close()
    await writer.close()
    await #expect(throws: SessionError.self) { try await writer.run { try $0.list().count } }
  }

  @Test func callersThatAreNotAllowedGetNothing() async throws {
    let folder = TemporaryDirectory()
    let (writer, key) = try await writer(in: folder, allowed: [])
    let reader = try await StoreNode.start(directory: folder.file("b"), peers: writer.addresses)
    try await reader.follow(key)
    try await eventually("the reader was turned away") {
      if case .waiting = await reader.peers()[0].state { true } else { false }
    }
    #expect(try await reader.run { try $0.get(key: key).length } == 0)
    await reader.close()
    await writer.close()
  }
}
