import CompactEncoding
import HyperDHT
import HypercoreCrypto
import JSON
import TestSupport
import Testing

/// Signatures and handshakes, compared with those of the reference from the same seeds.
struct SignatureTests {
  private let file: JSON
  private let keys: [Fixed32: KeyPair]

  init() throws {
    file = try Vectors.load("05-hyperdht-messages")
    keys = Dictionary(
      uniqueKeysWithValues: try file.list("keys").map {
        let pair = KeyPair(seed: try $0.fixed32("seed"))
        return (pair.publicKey, pair)
      })
  }

  @Test func targetsAreHashes() throws {
    for item in try file.list("keys") {
      #expect(try DHTTarget.of(item.fixed32("publicKey")) == item.fixed32("dhtTarget"))
    }
    for item in try file.list("immutable") {
      #expect(try DHTTarget.of(item.hex("value")) == item.fixed32("target"))
    }
  }

  @Test func announcementsAreSignedForOneNode() throws {
    for item in try file.list("announceSignatures") {
      let unannounce = try item.text("name").hasPrefix("unannounce")
      let signable = AnnounceSignable(
        target: try item.fixed32("target"), nodeID: try item.fixed32("nodeId"), token: try item.fixed32("token"))
      let peer = try PeerRecord(decoding: try item.hex("peerRecord"))
      let refresh = try item.optional("refresh").flatMap { Fixed32(try $0.hex()) }
      let bytes = signable.bytes(peer: peer, refresh: refresh, unannounce: unannounce)
      #expect(try bytes == item.hex("signable"))
      let keyPair = try #require(keys[try item.fixed32("signer")])
      let message = signable.message(peer: peer, refresh: refresh, unannounce: unannounce, keyPair: keyPair)
      #expect(message.signature == (try item.hex("signature")))
      if let bytes = item.optional("announceMessage") { #expect(message.encoded() == (try bytes.hex())) }
      #expect(signable.isSigned(message, unannounce: unannounce))
      #expect(!signable.isSigned(message, unannounce: !unannounce))
      var other = signable
      other.token = Fixed32()
      #expect(!other.isSigned(message, unannounce: unannounce))
    }
  }

  @Test func mutableValuesAreSignedWithTheirVersion() throws {
    for item in try file.list("mutableSignatures") {
      let keyPair = try #require(keys[try item.fixed32("signer")])
      var value = MutableValue(seq: try item.number("seq"), value: try item.hex("value"), keyPair: keyPair)
      #expect(value.signature == (try item.hex("signature")))
      let message = MutablePutMessage(publicKey: keyPair.publicKey, content: value)
      #expect(message.encoded() == (try item.hex("putMessage")))
      #expect(value.isSigned(by: keyPair.publicKey))
      value.seq += 1
      #expect(!value.isSigned(by: keyPair.publicKey))
    }
  }

  @Test func handshakeGivesTheKeysOfTheReference() throws {
    let item = try file.at("noiseIK")
    func pair(_ name: String) throws -> KeyPair { KeyPair(seed: try item.fixed32(name)) }
    let server = try pair("responderSeed")
    var mine = PeerHandshake(
      keyPair: try pair("initiatorSeed"), ephemeral: try pair("initiatorEphemeralSeed"), serverKey: server.publicKey)
    var theirs = PeerHandshake(keyPair: server, ephemeral: try pair("responderEphemeralSeed"), serverKey: nil)

    let first = try HandshakePayload(decoding: try item.hex("payload1"))
    let firstMessage = try mine.write(first)
    #expect(firstMessage == (try item.hex("message1")))
    #expect(try theirs.read(firstMessage) == first)
    #expect(theirs.remotePublicKey == (try item.fixed32("responderLearnsPublicKey")))
    let second = try HandshakePayload(decoding: try item.hex("payload2"))
    #expect(try second == item.at("decoded2").handshakePayload())
    let secondMessage = try theirs.write(second)
    #expect(secondMessage == (try item.hex("message2")))
    #expect(try mine.read(secondMessage) == second)

    let (client, responder) = (try #require(mine.outcome), try #require(theirs.outcome))
    #expect(client.handshakeHash == (try item.hex("handshakeHash")))
    #expect(responder.handshakeHash == client.handshakeHash)
    #expect(client.sendKey == (try item.fixed32("initiatorTx")))
    #expect(client.receiveKey == (try item.fixed32("initiatorRx")))
    #expect(responder.sendKey == client.receiveKey && responder.receiveKey == client.sendKey)
    #expect(
      PeerHandshake.holepunchSecret(handshakeHash: client.handshakeHash) == (try item.fixed32("holepunchSecret")))
    #expect(
      SecureStream.streamIdentifier(of: .initiator, handshakeHash: client.handshakeHash)
        == (try item.fixed32("secretStreamIdInitiator")))
  }
}
