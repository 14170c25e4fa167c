import CompactEncoding
import HypercoreCrypto
import Registry
import Transport

/// One connection to a node, whose calls return when they are answered.
final class NodeCaller {
  private let client: RPCClient

  init(_ node: ToolNode, on loop: TransportLoop) throws {
    let words = (node.server ?? "").split(separator: "@")
    guard words.count == 2, let address = TransportAddress(String(words[1])) else {
      throw BenchError("the node does not listen")
    }
    let key = try KeyIdentifier.decode(String(words[0]))
    var generator = SystemRandomNumberGenerator()
    let keyPair = KeyPair(using: &generator)
    client = try blocking { try await RPCClient.connect(on: loop, to: address, serverKey: key, keyPair: keyPair) }
  }

  deinit { client.close() }

  @discardableResult
  func call(_ method: String, _ request: [UInt8] = []) throws -> [UInt8] {
    let client = client
    return try blocking { try await client.call(method, request) }
  }

  /// Makes a call for each request, with 64 in flight.
  func call(_ method: String, each requests: [[UInt8]]) throws {
    let client = client
    try blocking {
      try await withThrowingTaskGroup(of: Void.self) { group in
        for (index, request) in requests.enumerated() {
          if index >= 64 { try await group.next() }
          group.addTask { _ = try await client.call(method, request) }
        }
        try await group.waitForAll()
      }
    }
  }

  func status() throws -> Status { try Status(decoding: call("status")) }
}
