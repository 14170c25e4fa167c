import ByteCoding
import JSON
import TestSupport
import Testing

@testable import DHTRPC

/// Everything in `05-dht-rpc`, and the datagrams of `05-dht-capture`.
@Suite struct MessageTests {
  @Test func ids() throws {
    let cases = try Vectors.load("05-dht-rpc").list("nodeIds")
    #expect(!cases.isEmpty)
    for item in cases {
      let address = try item.hostAndPort()
      #expect(address.encoded() == (try item.hex("addressBytes")))
      #expect(address.nodeID == (try item.fixed32("id")))
    }
  }

  @Test func tokens() throws {
    let section = try Vectors.load("05-dht-rpc").at("roundtripTokens")
    for item in try section.list("tokens") {
      let host = try #require(IPv4Address(item.text("host")))
      let (secret, other, token) = try (item.fixed32("secret"), Fixed32(), item.fixed32("token"))
      let tokens = RoundtripTokens(secrets: (other, secret), now: 0)
      #expect(tokens.token(for: host) == token)
      #expect(RoundtripTokens(secrets: (secret, other), now: 0).accepts(token, from: host))
      #expect(!tokens.accepts(token, from: IPv4Address(bits: 1)))
    }
    let secrets = try ["before", "after"].map { try section.at("rotation").list($0).map { Fixed32(try $0.hex()) } }
    var tokens = RoundtripTokens(secrets: (try #require(secrets[0][0]), try #require(secrets[0][1])), now: 0)
    tokens.advance(to: 7499)
    #expect([tokens.secrets.0, tokens.secrets.1] == secrets[0])
    tokens.advance(to: 7500)
    #expect([tokens.secrets.0, tokens.secrets.1] == secrets[1])
  }

  @Test func tokensLiveForOneRotationMore() {
    let host = IPv4Address(bits: 5)
    var tokens = RoundtripTokens(secrets: (Fixed32(), Fixed32(repeating: 1)), now: 100)
    let token = tokens.token(for: host)
    tokens.advance(to: 100 + 14_999)
    #expect(tokens.accepts(token, from: host) && tokens.token(for: host) != token)
    tokens.advance(to: 100 + 15_000)
    #expect(!tokens.accepts(token, from: host))
    // After a long sleep, no old token is accepted.
    let last = tokens.token(for: host)
    tokens.advance(to: 1 << 60)
    #expect(!tokens.accepts(last, from: host))
  }

  @Test func requests() throws {
    let cases = try Vectors.load("05-dht-rpc").list("requests")
    #expect(!cases.isEmpty)
    for item in cases {
      let (sender, input) = try (item.at("sender"), item.at("input"))
      let showsID = try !sender.flag("ephemeral") && sender.text("socket") == "server"
      let request = DHTRequest(
        transaction: UInt16(try input.number("tid")), to: try input.at("to").hostAndPort(),
        id: showsID ? try sender.fixed32("nodeId") : nil, token: try input.optionalFixed32("token"),
        command: DHTCommand(number: try input.number("command"), isBuiltIn: try input.flag("internal")),
        target: try input.optionalFixed32("target"), value: try input.at("value").isNull ? nil : input.hex("value"))
      let name = try item.text("name")
      #expect(request.encoded() == (try item.hex("bytes")), "\(name)")
      #expect(try DHTRequest(decoding: item.hex("bytes")) == request, "\(name)")
    }
  }

  /// A node in the state of each case gives the same answer to the same bytes.
  @Test func answers() throws {
    let cases = try Vectors.load("05-dht-rpc").list("replies")
    #expect(!cases.isEmpty)
    for item in cases {
      let responder = try item.at("responder")
      var settings = DHTSettings(serverPort: UInt16(try responder.number("port")))
      if try !responder.flag("ephemeral") { settings.publicAddress = try responder.hostAndPort() }
      var node = DHTNode(settings, generator: SeededGenerator(seed: 1), now: 0)
      let secrets = try responder.list("tokenSecrets").map { Fixed32(try $0.hex()) }
      node.tokens = RoundtripTokens(secrets: (try #require(secrets[0]), try #require(secrets[1])), now: 0)
      // The table of an ephemeral node is seen from a random place, which the file does not say.
      if node.id == nil { node.table = RoutingTable(center: try responder.fixed32("nodeId")) }
      for address in try responder.list("tableNodes") {
        let address = try address.hostAndPort()
        let isNew = node.remember(address.nodeID, at: address)
        #expect(isNew)
      }

      let sent = try item.list("sent")[0]
      let bytes = try sent.hex("bytes")
      let socket: DHTSocket = try responder.text("receivedOn") == "serverSocket" ? .server : .client
      node.receive(
        try item.at("request").hex("bytes"), from: try item.at("request").at("from").hostAndPort(), on: socket, now: 0)
      for case .command(let request) in node.takeEvents() {
        if let forwarded = try? DHTRequest(decoding: bytes) {
          node.forward(request, value: forwarded.value, to: forwarded.to)
        } else {
          let response = try DHTResponse(decoding: bytes)
          if response.error != 0 {
            node.refuse(request, error: response.error)
          } else {
            node.reply(
              to: request, response.value, withToken: response.token != nil,
              withCloserNodes: !response.closerNodes.isEmpty)
          }
        }
      }
      let expected = DHTDatagram(
        socket: try sent.text("socket") == "server" ? .server : .client, to: try sent.address("to"), bytes: bytes)
      let name = try item.text("name")
      #expect(node.takeDatagrams() == [expected], "\(name)")
    }
  }

  @Test(arguments: ["05-dht-capture", "05-dht-capture-punch-relay-swarm"]) func capturedDatagrams(file: String) throws {
    var count = 0
    for datagram in try Vectors.load(file).list("steps").flatMap({ try $0.list("datagrams") }) {
      guard let decoded = datagram["decoded"], let kind = decoded["kind"]?.string else { continue }
      let bytes = try datagram.hex("bytes")
      switch kind {
      case "request":
        let message = try DHTRequest(decoding: bytes)
        #expect(message.encoded() == bytes)
        #expect(message.transaction == UInt16(try decoded.number("tid")))
        #expect(message.to == (try decoded.address("to")))
        #expect(message.id == (try decoded.optionalFixed32("id")))
        #expect(message.token == (try decoded.optionalFixed32("token")))
        #expect(message.command.number == (try decoded.number("command")))
        #expect(message.command.isBuiltIn == (try decoded.flag("internal")))
        #expect(message.target == (try decoded.optionalFixed32("target")))
      case "response":
        let message = try DHTResponse(decoding: bytes)
        #expect(message.encoded() == bytes)
        #expect(message.transaction == UInt16(try decoded.number("tid")))
        #expect(message.to == (try decoded.address("to")))
        #expect(message.id == (try decoded.optionalFixed32("id")))
        #expect(message.token == (try decoded.optionalFixed32("token")))
        #expect(message.error == (try decoded.number("error")))
        let closerNodes = try decoded.at("closerNodes").isNull ? [] : decoded.addresses("closerNodes")
        #expect(message.closerNodes == closerNodes)
      default: continue
      }
      count += 1
    }
    #expect(count > 100)
  }

  @Test func longArraysAreRefused() throws {
    let header: [UInt8] = [0x13, 4, 0, 0, 127, 0, 0, 1, 1, 0]
    #expect(throws: DecodingError.arrayTooBig(0xffff_ffff)) {
      try DHTResponse(decoding: header + [0xfe, 0xff, 0xff, 0xff, 0xff])
    }
    #expect(throws: DecodingError.outOfBounds(needed: 12, remaining: 11)) {
      try DHTResponse(decoding: header + [2] + [UInt8](repeating: 1, count: 11))
    }
    #expect(throws: DecodingError.self) { try DHTRequest(decoding: header) }
    #expect(throws: DecodingError.self) { try DHTResponse(decoding: [0x03] + header.dropFirst()) }
  }
}

extension Fixed32 {
  init(repeating byte: UInt8) { self = Fixed32([UInt8](repeating: byte, count: 32))! }
}
