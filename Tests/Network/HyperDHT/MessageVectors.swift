import CompactEncoding
import DHTRPC
import HyperDHT
import JSON
import TestSupport

/// Messages as the vector files describe them in JSON.
extension JSON {
  /// An optional member; null counts as absent.
  func optional(_ key: String) -> JSON? {
    guard let value = self[key], !value.isNull else { return nil }
    return value
  }

  func address() throws -> DHTAddress {
    guard let host = IPv4Address(try text("host")), let port = UInt16(exactly: try number("port")) else {
      throw VectorError("no address: \(text())")
    }
    return DHTAddress(host: host, port: port)
  }

  func address(_ key: String) throws -> DHTAddress? { try optional(key)?.address() }

  func addresses(_ key: String) throws -> [DHTAddress] { try (optional(key)?.array ?? []).map { try $0.address() } }

  func peerRecord() throws -> PeerRecord {
    PeerRecord(publicKey: try fixed32("publicKey"), relayAddresses: try addresses("relayAddresses"))
  }

  func mode() throws -> RelayMode {
    guard let mode = RelayMode(rawValue: try number("mode")) else { throw VectorError("no mode: \(text())") }
    return mode
  }

  func handshake() throws -> PeerHandshakeMessage {
    PeerHandshakeMessage(
      mode: try mode(), noise: try hex("noise"), peerAddress: try address("peerAddress"),
      relayAddress: try address("relayAddress"))
  }

  func holepunch() throws -> PeerHolepunchMessage {
    PeerHolepunchMessage(
      mode: try mode(), id: try number("id"), payload: try hex("payload"), peerAddress: try address("peerAddress"))
  }

  func announce() throws -> AnnounceMessage {
    AnnounceMessage(
      peer: try optional("peer")?.peerRecord(), refresh: try optional("refresh").flatMap { Fixed32(try $0.hex()) },
      signature: try optional("signature")?.hex(), bump: try optional("bump")?.number() ?? 0)
  }

  func handshakePayload() throws -> HandshakePayload {
    var payload = HandshakePayload(
      error: PeerError(rawValue: try number("error")), firewall: Firewall(rawValue: try number("firewall")))
    payload.version = try optional("version")?.number() ?? 1
    if let holepunch = optional("holepunch") {
      payload.holepunch = HolepunchOffer(
        id: try holepunch.number("id"),
        relays: try holepunch.list("relays").map {
          guard let relay = try $0.address("relayAddress"), let peer = try $0.address("peerAddress") else {
            throw VectorError("no relay: \($0.text())")
          }
          return .init(relayAddress: relay, peerAddress: peer)
        })
    }
    payload.addresses4 = try addresses("addresses4")
    payload.addresses6 = try (optional("addresses6")?.array ?? []).map {
      guard let host = IPv6Address(try $0.text("host")), let port = UInt16(exactly: try $0.number("port")) else {
        throw VectorError("no address: \($0.text())")
      }
      return SocketAddress(host: host, port: port)
    }
    if let stream = optional("udx") {
      payload.stream = StreamOffer(
        id: UInt32(try stream.number("id")), seq: try stream.number("seq"),
        isReusable: try stream.flag("reusableSocket"))
    }
    payload.secretStream = optional("secretStream") != nil
    if let relay = optional("relayThrough") {
      payload.relayThrough = RelayOffer(publicKey: try relay.fixed32("publicKey"), token: try relay.fixed32("token"))
    }
    payload.relayAddresses = try addresses("relayAddresses")
    return payload
  }

  func holepunchPayload() throws -> HolepunchPayload {
    var payload = HolepunchPayload()
    payload.error = PeerError(rawValue: try number("error"))
    payload.firewall = Firewall(rawValue: try number("firewall"))
    payload.round = try number("round")
    payload.isConnected = try flag("connected")
    payload.isPunching = try flag("punching")
    if optional("addresses") != nil { payload.addresses = try addresses("addresses") }
    payload.remoteAddress = try address("remoteAddress")
    payload.token = try optional("token").flatMap { Fixed32(try $0.hex()) }
    payload.remoteToken = try optional("remoteToken").flatMap { Fixed32(try $0.hex()) }
    return payload
  }

  func mutableValue() throws -> MutableValue {
    MutableValue(seq: try number("seq"), value: try hex("value"), signature: try hex("signature"))
  }
}
