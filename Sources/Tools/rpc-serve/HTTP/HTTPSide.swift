import Glibc
import HTTP
import ModelHub
import RegistryHTTP
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

/// Where the HTTP server listens, and for whom.
struct HTTPSetup {
  var address: TransportAddress
  var access: Access
  var permissions: SocketPermissions
}

/// The HTTP server of a node, and what it knows of the node.
final class HTTPSide: NodeObserver, @unchecked Sendable {
  private let host: NodeHost
  private let service: CommandService
  private let book: CallBook

  init(_ host: NodeHost, _ service: CommandService, _ book: CallBook) {
    (self.host, self.service, self.book) = (host, service, book)
  }

  /// Starts to answer requests. Call this from the main thread, after the node has started.
  func listen(
    _ setup: HTTPSetup, hub: Hub, _ reporter: Reporter, on loop: TransportLoop
  ) throws(TransportError) -> NodeServer.SideServer {
    let commands = HTTPCommands(service: service, loop: loop)
    let index = IndexKeeper(host, reporter)
    var router = Router(
      access: setup.access, observer: self, sharesDrives: host.sharesDrives, commands: commands.methods)
    router.index = { index.index(at: $0) }
    let face = HTTPFace(host, router: router, access: setup.access, hub: hub, commands: commands, on: loop)
    loop.execute { [host] in
      host.onTurn = {
        face.viewMayHaveChanged()
        index.follow()
      }
      index.follow()
    }
    let server = try waiting { () -> Result<HTTPServer, TransportError> in
      do throws(TransportError) {
        return .success(
          try await HTTPServer.start(on: loop, address: setup.address, service: face, logger: reporter.logger))
      } catch {
        return .failure(error)
      }
    }.get()
    if case .unix(let path) = setup.address, let reason = setup.permissions.apply(to: path) {
      waiting { await server.drain(timeoutMilliseconds: 0) }
      throw .listenFailed(setup.address, reason: reason)
    }
    return NodeServer.SideServer(address: HTTPAddress.text(server.address)) {
      server.end { !hub.stillAdmits($0) }
    } drain: {
      await server.drain(timeoutMilliseconds: $0)
    }
  }

  var node: RegistryNode { host.node }

  func status() throws -> NodeStatus { try host.status() }

  var figures: NodeFigures {
    var figures = NodeFigures()
    figures.connectionCount = host.connectionCount
    figures.waitingCallCount = service.unfinishedCount + host.calls.waitingCount
    figures.callCounts = book.counts ?? [:]
    figures.storeByteCount = host.storeByteCount
    figures.signing = host.signing
    figures.software = Version.current
    return figures
  }
}
