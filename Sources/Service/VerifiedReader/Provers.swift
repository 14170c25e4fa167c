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
  /// After this time, asking all peers for single blocks is the better way.
  private static let patienceMilliseconds: UInt64 = 3_000

  private let connections: NodeConnections
  /// In the order in which they have answered, so the nearest is the first.
  private var lines: [NodeLine] = []

  init(_ connections: NodeConnections) { self.connections = connections }

  /// Call it on the event loop.
  func add(_ line: NodeLine) { if !lines.contains(where: { $0 === line }) { lines.append(line) } }

  /// Asks one after the other. One without an answer is not asked again: it is of an earlier release, behind, or gone.
  func ask(_ question: ViewQuestion) -> Excerpt? {
    let (request, patience) = (question.encoded(), min(Self.patienceMilliseconds, connections.timeoutMilliseconds))
    while let line = connections.perform({ [self] in lines.first }) {
      let reply = connections.perform {
        line.call(NodeMethod.proveState.rawValue, request, timeoutMilliseconds: patience)
      }
      if let excerpt = try? Excerpt(decoding: connections.wait(for: reply).get()) { return excerpt }
      connections.perform { [self] in lines.removeAll { $0 === line } }
    }
    return nil
  }
}
