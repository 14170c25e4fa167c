import ByteCoding
import DHTRPC
import Testing
import ToolKit
import TransportToolKit

@testable import dht_node

/// Which addresses a node listens at and gives to others. Nothing is sent.
@Suite struct NodePlaceTests {
  private func place(address: String? = nil, listen: String? = nil) throws -> NodePlace {
    try NodePlace(
      address: address.map { try #require(HostArgument(argument: $0)) },
      listen: listen.map { try #require(HostArgument(argument: $0)) })
  }

  @Test(arguments: [
    (nil, nil, "127.0.0.1:49737", "127.0.0.1:49737"),
    ("203.0.113.5", nil, "0.0.0.0:49737", "203.0.113.5:49737"),
    ("203.0.113.5:5000", nil, "0.0.0.0:5000", "203.0.113.5:5000"),
    ("203.0.113.5:5000", "10.0.0.1:6000", "10.0.0.1:6000", "203.0.113.5:5000"),
    ("127.0.0.2", nil, "127.0.0.2:49737", "127.0.0.2:49737"),
    (nil, "10.0.0.1", "10.0.0.1:49737", "10.0.0.1:49737"),
  ])
  func othersAreAskedInOnlyWithAnAddress(address: String?, listen: String?, listening: String, own: String) throws {
    let place = try place(address: address, listen: listen)
    #expect(place.listening.description == listening)
    #expect(place.address(port: place.listening.port).description == own)
  }

  @Test func everyNodeNeedsAnAddressForOthers() {
    #expect(throws: ToolError.self) { try place(listen: "0.0.0.0") }
  }

  @Test func nodeOfThisMachineAloneJoinsNoOtherMachine() throws {
    let own = DHTAddress(host: IPv4Address(bits: 0x7f00_0001), port: 1)
    let near = DHTAddress(host: IPv4Address(bits: 0x7f00_0001), port: 2)
    let far = DHTAddress(host: IPv4Address(bits: 0xcb00_7105), port: 1)
    #expect(try NodePlace.others([own, near], than: own) == [near])
    #expect(try NodePlace.others([near, far], than: far) == [near])
    let error = #expect(throws: ToolError.self) { try NodePlace.others([near, far], than: own) }
    #expect(
      error?.status == .usage && error?.message.contains("203.0.113.5:1: that DHT node is on another machine") == true)
  }

  @Test func malformedNodesAreRefused() {
    for text in ["", "a:", ":1", "a:65536", "a:1:2", "[::1]:1", "a b", "a/b", "a,,b", "a:0", "a,"] {
      #expect(DHTChoice(argument: text) == nil, "\(text)")
    }
    #expect(DHTChoice(argument: "none") == .nobody && DHTChoice(argument: "public") == .public)
  }

  @Test(arguments: [
    ("203.0.113.5:49737", "203.0.113.6", "203.0.113.6:49737"), ("203.0.113.5:49737", "203.0.113.5", "203.0.113.5:0"),
    ("10.0.0.1:1", "10.0.0.2", "10.0.0.2:49737"), ("203.0.113.5:1", "10.0.0.2", nil), ("127.0.0.1:1", "127.0.0.1", nil),
  ])
  func oneMoreNodeListensWhereItReachesTheOthers(node: String, source: String, listening: String?) throws {
    let place = NodePlace(joining: [try #require(DHTAddress(node))]) { _ in IPv4Address(source) }
    #expect(place?.listening.description == listening)
  }
}
