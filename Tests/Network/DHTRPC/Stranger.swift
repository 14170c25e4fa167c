import ByteCoding
import TestSupport

@testable import DHTRPC

/// Another node as a test plays it, without any behaviour of its own.
struct Stranger {
  let address: DHTAddress

  init(_ number: UInt32, port: UInt16 = 1000) {
    address = DHTAddress(host: IPv4Address(bits: 10 << 24 | number), port: port)
  }

  /// Sends a request, and returns what the node answers at once.
  func ask(
    _ node: inout DHTNode, _ command: DHTCommand, target: Fixed32? = nil, value: [UInt8]? = nil, token: Fixed32? = nil,
    showsID: Bool = false, transaction: UInt16 = 7, on socket: DHTSocket = .server, now: UInt64 = 0
  ) -> [DHTDatagram] {
    let request = DHTRequest(
      transaction: transaction, to: Node.address, id: showsID ? address.nodeID : nil, token: token, command: command,
      target: target, value: value)
    node.receive(request.encoded(), from: address, on: socket, now: now)
    return node.takeDatagrams()
  }

  /// Answers a request that the node sent.
  func answer(
    _ node: inout DHTNode, _ datagram: DHTDatagram, id: Fixed32? = nil, token: Fixed32? = nil,
    closerNodes: [DHTAddress] = [], error: UInt64 = 0, value: [UInt8]? = nil, from other: DHTAddress? = nil,
    on socket: DHTSocket? = nil, now: UInt64 = 0
  ) throws {
    let request = try DHTRequest(decoding: datagram.bytes)
    let response = DHTResponse(
      transaction: request.transaction, to: Node.address, id: id ?? address.nodeID, token: token,
      closerNodes: closerNodes, error: error, value: value)
    node.receive(response.encoded(), from: other ?? address, on: socket ?? datagram.socket, now: now)
  }
}

/// The node under test.
enum Node {
  static let address = DHTAddress(host: IPv4Address(bits: 10 << 24), port: 49737)

  /// A node at a known address, so that it has an id.
  static func make(seed: UInt64 = 1, now: UInt64 = 0, _ configure: (inout DHTSettings) -> Void = { _ in }) -> DHTNode {
    var settings = DHTSettings(serverPort: address.port)
    settings.publicAddress = address
    configure(&settings)
    return DHTNode(settings, generator: SeededGenerator(seed: seed), now: now)
  }
}

extension DHTNode {
  /// Lets time pass in steps, and returns what is sent, with the time.
  mutating func run(from start: UInt64 = 0, to end: UInt64) -> [(time: UInt64, datagram: DHTDatagram)] {
    var sent = takeDatagrams().map { (start, $0) }
    while let next = nextDeadline, next <= end {
      advance(to: next)
      sent += takeDatagrams().map { (next, $0) }
    }
    return sent
  }
}

extension DHTEvent {
  var isQueryReply: Bool { if case .queryReply = self { true } else { false } }
  var endedTask: DHTTask? {
    switch self {
    case .requestEnded(let task, _), .queryEnded(let task, _), .commitEnded(let task, _): task
    case .command, .queryReply, .ready, .statusChanged, .wokeUp: nil
    }
  }
}
