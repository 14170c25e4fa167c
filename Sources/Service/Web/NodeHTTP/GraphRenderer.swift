import ByteCoding
import Corestore
import HTTP
import NodeServer
import RegistryHTTP
import RegistryNode
import Transport

/// Draws the graph of the newest log entries in a background task, one drawing at a time.
final class GraphRenderer: @unchecked Sendable {
  typealias Reply = (HTTPResponse) -> Void

  private let host: NodeHost
  private let loop: TransportLoop
  /// The clients that get the drawing that is being made.
  private var current: [Reply] = []
  /// The clients that asked after the current drawing began, and so need a newer one.
  private var next: [Reply] = []

  init(_ host: NodeHost, on loop: TransportLoop) {
    self.host = host
    self.loop = loop
  }

  func draw(_ reply: @escaping Reply) {
    loop.assertOnThread()
    next.append(reply)
    start()
  }

  private func start() {
    guard current.isEmpty, !next.isEmpty else { return }
    (current, next) = (next, [])
    let nodes = (try? host.status().live?.nodes) ?? []
    let names = Dictionary(nodes.compactMap { node in node.name.map { (node.key, $0) } }) { first, _ in first }
    let directory = host.directory
    Task.detached { [self] in
      let response = Self.drawing(of: directory, names)
      loop.execute { [self] in
        let replies = current
        current = []
        for reply in replies { reply(response) }
        start()
      }
    }
  }

  private static func drawing(of directory: String, _ names: [Fixed32: String]) -> HTTPResponse {
    do {
      let store = try Corestore(directory: directory, options: StoreOptions(isReadOnly: true))
      return try store.read { NodeGraph.response(try RegistryNode(store), names: names) }
    } catch {
      return Router.refusal(.unavailable, code: RegistryFailure.storeError, "\(error)")
    }
  }
}
