import ByteCoding
import DHTRPC
import Glibc
import HypercoreCrypto
import JSON
import TestSupport
import Testing
import Transport

/// `dht-node` with private DHTs on loopback.
@Suite struct DHTNodeTests {
  private let nobody = String(repeating: "07", count: 32)

  @Test func threeNodesTellWhoAnnouncesAKey() async throws {
    let first = try DHTProcess()
    let nodes = try [first, DHTProcess("--dht", first.address), DHTProcess("--dht", first.address)]
    let server = try await Announcer(dht: first.address)
    for node in nodes {
      let found = try dhtNode("find", "--json", "--hex", "--dht", node.address, server.key.description)
      #expect(found.status == 0, "\(found.messages)")
      let record = try JSON(parsing: found.output)
      #expect(record["key"]?.string == server.key.description)
      #expect((record["nodes"]?.array ?? []).compactMap(\.string).sorted() == nodes.map(\.address).sorted())
    }
    let line = try dhtNode("find", "--dht", first.address, server.key.description).text
    #expect(line.hasPrefix(KeyIdentifier.encode(server.key) + " 127.0.0.1:"), "\(line)")
    await server.stop()
    for node in nodes { try node.stop() }
  }

  @Test func peersOfATopicAreListedWithTheirNodes() async throws {
    let node = try DHTProcess()
    let topic = try #require(Fixed32([UInt8](repeating: 5, count: 32)))
    let silent = try silentPort()
    let relay = silent.address
    let peer = try await announce(topic, through: relay, dht: node.address)
    let found = try dhtNode("find", "--hex", "--dht", node.address, topic.description)
    #expect(found.text == "\(peer) 127.0.0.1:\(silent.address.port)\n", "\(found.messages)")
    try node.stop()
  }

  @Test func everySettingNamesTheNodes() throws {
    let node = try DHTProcess()
    let folder = TemporaryDirectory()
    let file = try folder.write("config", Array("dht = \(node.address)\n".utf8))
    let silent = try silentPort()
    defer { withExtendedLifetime(silent) {} }
    for environment in [["HYPERTOOLS_DHT": "\(silent.address),\(node.address)"], ["HYPERTOOLS_CONFIG": file]] {
      let found = try dhtNode("find", nobody, environment: environment)
      #expect(found.status == 1 && found.output.isEmpty && found.errors.isEmpty, "\(environment): \(found.messages)")
    }
    try node.stop(SIGINT)
  }

  @Test func pingTellsTheIDAndTheOwnAddress() throws {
    let node = try DHTProcess()
    let pong = try JSON(parsing: dhtNode("ping", "--json", node.address).output)
    #expect(pong["address"]?.string == node.address)
    let address = DHTAddress(host: IPv4Address(bits: 0x7f00_0001), port: try #require(UInt16(node.port)))
    #expect(pong["id"]?.string == address.nodeID.description)
    #expect(pong["seenAddress"]?.string?.hasPrefix("127.0.0.1:") == true)
    #expect(try #require(pong["roundTripMilliseconds"]?.double) > 0)
    try node.stop()
  }

  @Test func restartedNodeKeepsItsPlace() async throws {
    // Other tests use 127.0.0.1, so they are not in the way when the node asks for its port again.
    let host = "127.0.0.2"
    let first = try DHTProcess(host: host)
    let second = try DHTProcess("--dht", first.address)
    try first.stop()
    // All nodes may have the same list, with their own address in it.
    let again = try DHTProcess("--dht", "\(first.address),\(second.address)", port: first.port, host: host)
    #expect(again.address == first.address)
    let server = try await Announcer(dht: second.address)
    let found = try JSON(parsing: dhtNode("find", "--json", "--dht", again.address, server.key.description).output)
    #expect(found["nodes"]?.array?.count == 2)
    await server.stop()
    try second.stop()
    try again.stop()
  }

  @Test func silenceIsTemporary() throws {
    let silent = try silentPort()
    defer { withExtendedLifetime(silent) {} }
    let address = "127.0.0.1:\(silent.address.port)"
    let ping = try dhtNode("ping", "--timeout", "200ms", address)
    #expect(ping.status == 3 && ping.messages.contains("\(address) does not answer"), "\(ping.messages)")
    let find = try dhtNode("find", "--timeout", "200ms", "--dht", address, nobody)
    #expect(find.status == 3 && find.messages.contains("no node of the DHT answers"), "\(find.messages)")
    // A node says so, and stays.
    let node = try DHTProcess("--dht", address)
    try node.process.wait { _, messages in
      messages.contains("cannot join the DHT yet, because no other DHT node answers")
    }
    #expect(try dhtNode("ping", node.address).status == 0)
    try node.stop()
  }
}
