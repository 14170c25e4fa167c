import ByteCoding
import CompactEncoding
import Corestore
import HyperDB
import Hyperbee
import Hypercore
import HypercoreCrypto
import JSON
import ProtomuxRPC
import Registry
import RegistryClient
import RegistryNode
import TestSupport
import Testing
import Transport

/// What 3169d0c4 added to databases and their callers, as its programs use them.
@Suite struct Released3169d0c4Tests {
  @Test func strictInsertsRefuseUnknownMembers() throws {
    let database = HyperDB(MemoryLog(), RegistrySpecification.database)
    let record: Value = ["name": "a", "driveKey": .fixed32(Fixed32()), "type": "t", "colour": "red"]
    #expect(throws: DatabaseError.self) { try database.insert("@registry/entry", record, isStrict: true) }
    try database.write { try $0.insert("@registry/entry", record, isStrict: false) }
    #expect(try database.count("@registry/entry") == 1)
  }

  @Test func clientsCallWithJSONAndWaitForSignatures() async throws {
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
    let record: JSON = ["name": "a", "type": "t", "driveKey": .string(String(repeating: "0", count: 64))]
    let write: JSON = ["changes": [["put": "entry", "record": record, "ifAbsent": true]]]
    let ticket = try await client.call("write", json: write)
    try await client.waitUntilSigned(ticket)
    #expect(try await client.call("list-entry")["records"]?[0]?["name"]?.string == "a")
    let error = await #expect(throws: RPCError.self) { try await client.call("write", json: write) }
    #expect(error?.cause?.code == "CONDITION_FAILED")
    try await client.delete("a")
    try await client.waitUntilSigned()
    #expect(try await client.get("a") == nil)
  }
}
