import CompactEncoding
import HyperDHT
import JSON
import TestSupport
import Testing

/// Every message of `05-hyperdht-messages.json`, read and written byte for byte.
struct MessageTests {
  /// Reads and writes all items of a list: the reference's bytes decode to the same value, and encode to the same
  /// bytes.
  private func check<T: CompactCodable & Equatable>(
    _ name: String, in parent: String? = nil, _ make: (JSON) throws -> T
  ) throws {
    var file = try Vectors.load("05-hyperdht-messages")
    if let parent { file = try file.at(parent) }
    let items = try file.list(name)
    #expect(!items.isEmpty)
    for item in items {
      let bytes = try item.hex("bytes")
      let value = try T(decoding: bytes)
      if let decoded = try item.optional("decoded").map(make) { #expect(decoded == value, "\(name)") }
      // Without an input the reference only reads the bytes: they are of an older or a later version.
      guard let input = item.optional("input") else { continue }
      #expect(try make(input).encoded() == bytes, "\(name)")
      #expect(value.encoded() == bytes)
      for count in bytes.indices {
        if let cut = try? T(decoding: Array(bytes[..<count])) { #expect(cut.encoded().count <= bytes.count) }
      }
    }
  }

  @Test func peerRecords() throws { try check("peer") { try $0.peerRecord() } }
  @Test func announcements() throws { try check("announce") { try $0.announce() } }
  @Test func handshakes() throws { try check("handshake") { try $0.handshake() } }
  @Test func holepunchMessages() throws { try check("holepunch") { try $0.holepunch() } }
  @Test func handshakePayloads() throws { try check("noisePayload") { try $0.handshakePayload() } }

  @Test func lookupReplies() throws {
    try check("lookupReply") { item in
      let peers = try item.list("peers").map { peer in
        try peer.string == nil ? peer.peerRecord() : PeerRecord(decoding: peer.hex())
      }
      return LookupReply(peers: peers, bump: try item.number("bump"))
    }
  }

  @Test func mutableValues() throws {
    try check("get", in: "mutable") { try $0.mutableValue() }
    try check("put", in: "mutable") {
      MutablePutMessage(publicKey: try $0.fixed32("publicKey"), content: try $0.mutableValue())
    }
  }

  @Test func pluginRequests() throws {
    try check("pluginRequest") {
      PluginMessage(
        plugin: try $0.text("plugin"), version: try $0.number("version"), command: try $0.number("command"),
        value: try $0.optional("value")?.hex())
    }
  }

  @Test func relayPairings() throws {
    try check("pair", in: "blindRelay") {
      PairMessage(
        isInitiator: try $0.flag("isInitiator"), token: try $0.fixed32("token"), id: UInt32(try $0.number("id")))
    }
    try check("unpair", in: "blindRelay") { UnpairMessage(token: try $0.fixed32("token")) }
  }

  @Test func holepunchPayloadsInTheirBoxes() throws {
    let file = try Vectors.load("05-hyperdht-messages")
    try check("holepunchPayload") { try $0.holepunchPayload() }
    for item in try file.list("holepunchSecureBox") {
      let payload = try HolepunchPayload(decoding: try item.hex("plain"))
      let box = PayloadBox(secret: try item.fixed32("holepunchSecret"))
      var wire = try item.hex("wire")
      #expect(box.seal(payload, nonce: try item.hex("nonce")) == wire)
      #expect(box.open(wire) == payload)
      wire[wire.count - 1] ^= 1
      #expect(box.open(wire) == nil)
      #expect(box.open(Array(wire[..<30])) == nil)
    }
  }

  @Test func commandsAndConstants() throws {
    let constants = try Vectors.load("05-hyperdht-messages").at("constants")
    let commands = try constants.members("commands").map { try $0.value.number() }
    #expect(commands == PeerCommand.allCases.map(\.rawValue))
    let firewalls = [Firewall.unknown, .open, .consistent, .random].map(\.rawValue)
    #expect(try constants.members("firewall").map { try $0.value.number() } == firewalls)
    let errors = [PeerError.none, .aborted, .versionMismatch, .tryLater].map(\.rawValue)
    #expect(try constants.members("errors").map { try $0.value.number() }.prefix(4) == errors[...])
  }
}
