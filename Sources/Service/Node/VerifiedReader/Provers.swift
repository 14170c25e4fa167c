import ByteCoding
import Hyperbee
import Hypercore
import RegistryCalls
import RegistryClient
import RegistryNode
import Replication
import Transport

/// The nodes that can answer a question about a view with all blocks that it needs. The lines belong to the event loop.
final class Provers {
  /// After this time without any of the answer, asking all peers for single blocks is the better way.
  private static let patienceMilliseconds: UInt64 = 3_000

  private let connections: ConnectionPool
  /// In the order in which they have answered, so the nearest is the first.
  private var lines: [NodeConnection] = []

  init(_ connections: ConnectionPool) { self.connections = connections }

  /// Call it on the event loop.
  func add(_ line: NodeConnection) { if !lines.contains(where: { $0 === line }) { lines.append(line) } }

  /// Asks one after the other. One without an answer is not asked again: it is of an earlier release, behind, or gone.
  func ask(_ question: ProvenReadRequest) -> Excerpt? {
    while let line = connections.perform({ [self] in lines.first }) {
      if let excerpt = reply(to: question.encoded(), on: line).flatMap({ try? Excerpt(decoding: $0) }) {
        return excerpt
      }
      connections.perform { [self] in lines.removeAll { $0 === line } }
    }
    return nil
  }

  /// Waits as long as it is arriving: on a slow link, single blocks would only come after it.
  private func reply(to request: [UInt8], on line: NodeConnection) -> [UInt8]? {
    let reply = connections.perform { line.call(NodeMethod.proveState.rawValue, request, timeoutMilliseconds: 600_000) }
    var arrived = 0
    while true {
      let patience = min(Self.patienceMilliseconds, connections.timeoutMilliseconds)
      if let result = connections.wait(within: patience, for: reply) { return try? result.get() }
      let count = connections.perform { if case .open(let link, _) = line.state { link.arrivingByteCount } else { 0 } }
      guard count > exchange(&arrived, with: count) else { return try? connections.perform(reply)?.get() }
    }
  }
}
