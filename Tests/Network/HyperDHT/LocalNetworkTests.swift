import ByteCoding
import DHTRPC
import JSON
import TestSupport
import Testing

@testable import HyperDHT

/// Which addresses a client tries, as the reference chooses them.
struct LocalNetworkTests {
  @Test func rangesOfAddresses() throws {
    for item in try Vectors.load("05-policies").at("addressRanges").list("cases") {
      let host = try #require(IPv4Address(try item.text("ip")))
      #expect(host.isPrivate == (try item.flag("isPrivate")), "\(host)")
      #expect(host.isReserved == (try item.flag("isReserved")), "\(host)")
    }
  }

  @Test func addressesOfServers() throws {
    let cases = try Vectors.load("05-policies").at("addresses").list("cases")
    for item in cases {
      let nodes = try item.at("nodes").array?.map { Stranger.address($0.string ?? "") }
      let address = ServerAddress(publicKey: try item.fixed32("key"), nodes: nodes)
      #expect(try address.encoded() == item.hex("bytes") && ServerAddress(decoding: item.hex("bytes")) == address)
      #expect(try ServerAddress(decoding: address.publicKey.bytes) == ServerAddress(publicKey: address.publicKey))
    }
    #expect(!cases.isEmpty)
  }

  @Test func nearestAddressMatches() throws {
    func hosts(_ item: JSON, _ key: String) throws -> [IPv4Address] {
      try item.list(key).map { try #require($0.string.flatMap { IPv4Address($0) }) }
    }
    for item in try Vectors.load("05-policies").list("lanMatch") {
      let remote = try hosts(item, "remote").map { DHTAddress(host: $0, port: 1) }
      let match = localMatch(of: remote, own: try hosts(item, "own"))
      #expect(match?.host.description == (try item.at("match").string))
    }
  }
}
