import Autobase
import AutobaseOrder
import ByteCoding
import Corestore
import DHTRPC
import HyperDHT
import Hypercore
import HypercoreCrypto
import ProtomuxRPC
import Registry
import RegistryClient
import RegistryNode
import StoreNode
import TestSupport
import Testing
import Transport
import UDX

/// Nodes, their callers and their datagrams, as programs of e2594789 use them.
@Suite struct ReleasedE2594789PeerTests {
  private func key(_ byte: UInt8) -> Fixed32 { Fixed32([UInt8](repeating: byte, count: 32))! }

  private func entry(_ name: String) -> Entry { Entry(name: name, driveKey: key(3), type: "t") }

  @Test func methodsNeedTheirRights() {
    let needs: [String: RegistryRights.Need] = [
      "put-entry": .write, "ensure-entry": .write, "delete-entry": .write, "rename-entry": .write, "get-entry": .read,
      "get-entry-by-drive-key": .read, "list-entries": .read, "status": .read, "node-status": .read,
      "add-writer": .admin, "remove-writer": .admin,
    ]
    for (name, need) in needs { #expect(RegistryMethod.named(name)?.need == need) }
    #expect(RegistryMethod.named("other") == nil)
    let rights = RegistryRights(unnamedWriters: .none, writers: [key(1)])
    #expect(rights.allow(key(1), isLocal: false, .write) && !rights.allow(key(1), isLocal: true, .admin))
    #expect(rights.allow(key(2), isLocal: false, .read) && !rights.allow(key(2), isLocal: true, .write))
  }

  @Test func nodesAnswerCallsWithoutSockets() throws {
    let node = try RegistryNode(Corestore.inMemory())
    let service = RegistryService(node, rights: RegistryRights(unnamedWriters: .all))
    let calls: [(String, [UInt8])] = [
      ("put-entry", entry("a").encoded()), ("get-entry", EntryName("a").encoded()), ("put-entry", [9]), ("other", []),
      ("add-writer", WriterKey(key(2)).encoded()),
    ]
    let results = service.respond(to: calls.map { RegistryService.Call(caller: key(1), method: $0, value: $1) })
    let codes = results.map { if case .failure(let failure) = $0 { failure.code } else { "" } }
    #expect(codes == ["", "", "DECODING_ERROR", "UNKNOWN_METHOD", "NOT_AUTHORIZED"])
    #expect(try EntryResult(decoding: results[1].get()).entry == entry("a") && node.entryCount() == 1)
    let length = node.base.local?.length
    _ = service.respond(to: [RegistryService.Call(caller: key(1), method: "ensure-entry", value: entry("a").encoded())])
    #expect(node.base.local?.length == length)
  }

  @Test func clientsCallAServer() async throws {
    let folder = TemporaryDirectory()
    let store = folder.file("store")
    let address = TransportAddress.unix(path: folder.file("socket"))
    let serverKey = try #require(try RegistryNode(Corestore(directory: store)).serverKeyPair).publicKey
    let server = try Command(Command.tool("rpc-serve"), ["--store", store, "--listen", "\(address)", "--dht", "none"])
      .start()
    defer { withExtendedLifetime((server, folder)) {} }
    var connected: RegistryClient?
    try await eventually("the server") {
      connected = try? await RegistryClient.connect(to: PeerAddress(publicKey: serverKey, address: address))
      return connected != nil
    }
    let client = try #require(connected)
    defer { client.close() }
    for name in ["a", "b", "c"] { try await client.put(entry(name)) }
    try await client.rename("b", to: "d")
    try await client.delete("c")
    #expect(try await client.get("d") == entry("d"))
    #expect(try await client.get("c") == nil)
    var names: [String] = []
    for try await entry in client.entries(ListRequest(limit: 1)) { names.append(entry.name) }
    #expect(names == ["a", "d"])
    let taken = await #expect(throws: RPCError.self) { try await client.rename("a", to: "d") }
    #expect(taken?.cause?.code == "NAME_TAKEN")
  }

  @Test func storeNodesPassOnWhatIsAppended() async throws {
    let folder = TemporaryDirectory()
    let writer = try await StoreNode.start(directory: folder.file("a"), listen: [.unix(path: folder.file("socket"))])
    let key = try await writer.run { try $0.get(name: "log").key }
    let reader = try await StoreNode.start(directory: folder.file("b"), peers: writer.addresses)
    try await reader.follow(key)
    try await writer.run { try $0.get(name: "log").append([[1], [2]]) }
    try await eventually("the blocks") { try await reader.run { try $0.get(key: key).contiguousLength } == 2 }
    #expect(try await reader.run { try $0.get(key: key).block(at: 1) } == [2])
    await reader.close()
    await writer.close()
    await #expect(throws: SessionError.self) { try await writer.run { try $0.list().count } }
    withExtendedLifetime(folder) {}
  }

  @Test func ordersNeedNoEngine() throws {
    let first = Checkout(key: key(2), length: 1)
    let logs = [
      WriterMessages(key: key(1), messages: [OplogMessage(heads: [first], value: [1])]),
      WriterMessages(key: key(2), messages: [OplogMessage(heads: [], value: [2])]),
    ]
    let history = try OrderHistory(logs, epochs: [IndexerEpoch(indexers: [key(2)])])
    #expect(history.position(first) == 0 && history.position(Checkout(key: key(1), length: 1)) == 1)
    #expect(history.indexedCount == 1)
  }

  @Test func streamsArriveWholeThoughDatagramsAreLost() throws {
    let addresses = try ["192.0.2.1:1", "192.0.2.2:2"].map { try #require(DHTAddress($0)) }
    let endpoints = [UDXEndpoint(), UDXEndpoint()]
    let streams = try [0, 1].map { try #require(endpoints[$0].makeStream(id: UInt32($0) + 1)) }
    #expect(endpoints[0].makeStream(id: 1) == nil)
    for side in 0..<2 {
      streams[side].connect(to: UDXPath(socket: UDXSocket(0), address: addresses[1 - side], streamID: UInt32(2 - side)))
    }
    let bytes = (0..<20_000).map(UInt8.init(truncatingIfNeeded:))
    streams[0].write(bytes)
    streams[0].end()
    var (received, count, isEnded) = ([UInt8](), 0, false)
    for now in stride(from: UInt64(0), to: 600_000, by: 100) where !isEnded {
      for side in 0..<2 {
        endpoints[side].expire(at: now)
        var datagrams: [[UInt8]] = []
        _ = endpoints[side].send(at: now) { group in
          group.forEach { datagrams.append(Array($0)) }
          return true
        }
        for datagram in datagrams {
          count += 1
          if count % 5 != 0 {
            _ = endpoints[1 - side].receive(datagram, from: addresses[side], on: UDXSocket(0), at: now)
          }
        }
      }
      received += streams[1].read()
      while let event = endpoints[1].nextEvent() { if case .ended = event { isEnded = true } }
    }
    #expect(isEnded && received == bytes)
  }

  @Test func recordsOfTheDHTHaveTheirBytes() throws {
    let address = try #require(DHTAddress("192.0.2.1:258"))
    #expect(Hex.encode(address.nodeID.bytes) == "4c1a7215ba950be777d033abb5cfb203d9263b1dc5dc40e53edad9b36b4fb6c7")
    let record = PeerRecord(publicKey: key(1), relayAddresses: [address])
    #expect(record.encoded() == key(1).bytes + [1, 192, 0, 2, 1, 2, 1])
    #expect(try PeerRecord(decoding: record.encoded()).relayAddresses == [address])
    #expect(throws: ByteDecodingError.self) { try PeerRecord(decoding: key(1).bytes + [1]) }
  }
}
