import CompactEncoding
import HypercoreCrypto
import JSON
import ProtomuxRPC
import Registry
import RegistryClient
import TestSupport
import Testing
import Transport

/// The typed calls of Swift programs.
@Suite struct RegistryClientTests {
  @Test func everyCallHasItsType() async throws {
    let caller = KeyPair.random()
    let server = try Server(.withRegistry(), ["--admin", KeyIdentifier.encode(caller.publicKey)])
    let address = try #require(PeerAddress(server.name))
    let registry = try await RegistryClient.connect(to: address, keyPair: caller)
    for index in 0..<5 { try await registry.put(.named("entry \(index)")) }
    let length = try await registry.status().viewLength
    try await registry.ensure(.named("entry 0"))
    #expect(try await registry.status().viewLength == length)
    try await registry.delete("entry 1")
    try await registry.rename("entry 2", to: "other")
    #expect(try await registry.get("entry 2") == nil)
    let other = try #require(try await registry.get("other"))
    #expect(try await registry.get(driveKey: other.driveKey) == other)
    var names: [String] = []
    // Three pages.
    for try await entry in registry.entries(ListRequest(limit: 2)) { names.append(entry.name) }
    #expect(names == ["entry 0", "entry 3", "entry 4", "other"])
    var entries: [Entry] = []
    for try await entry in registry.entries(ListRequest(driveKey: other.driveKey)) { entries.append(entry) }
    #expect(entries.contains(other))
    // Later pages show the state of the first one.
    names = []
    for try await entry in registry.entries(ListRequest(after: "other", limit: 1, reverse: true)) {
      if names.isEmpty { try await registry.rename("entry 0", to: "zero") }
      names.append(entry.name)
    }
    #expect(names == ["entry 4", "entry 3", "entry 0"])
    #expect(try await registry.list(ListRequest(type: "none")).entries.isEmpty)
    let writer = KeyPair.random().publicKey
    try await registry.addWriter(writer)
    #expect(try await registry.status().writers?.count == 2)
    try await registry.removeWriter(writer)
    registry.close()

    let stranger = try await RegistryClient.connect(to: address)
    let refusal = await #expect(throws: RPCError.self) { try await stranger.put(.named("no")) }
    #expect(refusal?.cause?.code == "NOT_AUTHORIZED")
    stranger.close()
    try server.stop()
  }

  @Test func methodsOfAnyDatabaseTakeJSON() async throws {
    let server = try Server(.withRegistry())
    let client = try await RegistryClient.connect(to: try #require(PeerAddress(server.name)), keyPair: Tester.keyPair)
    let record: JSON = ["name": "a", "type": "text", "driveKey": .string(String(repeating: "0", count: 64))]
    let write: JSON = ["changes": [["put": "entry", "record": record, "ifAbsent": true]]]
    #expect(try await client.call("write", json: write).isNull)
    #expect(try await client.call("list-entry")["records"]?[0]?["name"]?.string == "a")
    let error = await #expect(throws: RPCError.self) { try await client.call("write", json: write) }
    #expect(error?.cause?.code == "CONDITION_FAILED")
    client.close()
    try server.stop()
  }
}
