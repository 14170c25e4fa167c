import ByteCoding
import Hyperbee
import Hypercore
import RegistryCalls
import RegistryClient
import RegistryNode
import Replication
import Transport

/// The nodes that can run reads of a view for a client, and send the blocks that prove the results in one reply.
final class Provers {
  /// After this long without a byte of the reply, the node is dropped in favor of other nodes or single blocks.
  private static let stallMilliseconds: UInt64 = 3_000

  private let connections: ConnectionPool
  /// The connections, in the order in which the nodes first answered, so the nearest node comes first.
  private var lines: [NodeConnection] = []

  init(_ connections: ConnectionPool) { self.connections = connections }

  var isEmpty: Bool { lines.isEmpty }

  func add(_ line: NodeConnection) {
    connections.loop.assertOnThread()
    if !lines.contains(where: { $0 === line }) { lines.append(line) }
  }

  /// Asks the nodes in order until one answers. A node that fails is dropped: it runs JavaScript, lags or is
  /// gone.
  func ask(_ request: ProvenReadRequest) -> Excerpt? {
    while let line = connections.perform({ [self] in lines.first }) {
      if let excerpt = reply(to: request.encoded(), on: line).flatMap({ try? Excerpt(decoding: $0) }) {
        return excerpt
      }
      connections.perform { [self] in lines.removeAll { $0 === line } }
    }
    return nil
  }

  /// Calls a node, and waits as long as the reply keeps arriving: on a slow link, single blocks would queue behind it.
  private func reply(to request: [UInt8], on line: NodeConnection) -> [UInt8]? {
    let reply = connections.perform { line.call(NodeMethod.proveState.rawValue, request, timeoutMilliseconds: 600_000) }
    var arrived = 0
    while true {
      let timeout = min(Self.stallMilliseconds, connections.timeoutMilliseconds)
      if let result = connections.wait(within: timeout, for: reply) { return try? result.get() }
      let count = connections.perform { if case .open(let link, _) = line.state { link.arrivingByteCount } else { 0 } }
      guard count > exchange(&arrived, with: count) else { return try? connections.perform(reply)?.get() }
    }
  }
}
