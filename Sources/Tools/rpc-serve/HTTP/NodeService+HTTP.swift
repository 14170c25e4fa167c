import Glibc
import HTTP
import Logging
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

extension NodeService {
  /// Starts to answer HTTP requests. Call this from the main thread, after the service has started.
  func listen(
    _ setup: HTTPSetup, hub: Hub, _ reporter: Reporter, on loop: TransportLoop, logger: Logger
  ) throws(TransportError) -> HTTPServer {
    guard let registry else { preconditionFailure("only a registry answers HTTP requests") }
    let commands = HTTPCommands(service: self, loop: loop)
    let index = IndexKeeper(registry.host, reporter)
    var router = Router(
      access: setup.access, observer: self, sharesDrives: registry.host.sharesDrives, commands: commands.methods)
    router.index = { index.index(at: $0) }
    let face = HTTPFace(registry, router: router, access: setup.access, hub: hub, commands: commands, on: loop)
    loop.execute {
      registry.counts = [:]
      registry.onTurn = {
        face.viewMayHaveChanged()
        index.follow()
      }
      index.follow()
    }
    let server = try waiting { () -> Result<HTTPServer, TransportError> in
      do throws(TransportError) {
        return .success(try await HTTPServer.start(on: loop, address: setup.address, service: face, logger: logger))
      } catch {
        return .failure(error)
      }
    }.get()
    if case .unix(let path) = setup.address, let reason = setup.permissions.apply(to: path) {
      waiting { await server.drain(timeoutMilliseconds: 0) }
      throw .listenFailed(setup.address, reason: reason)
    }
    return server
  }
}

extension NodeService: NodeObserver {
  var node: RegistryNode {
    guard let registry else { preconditionFailure("only a registry answers HTTP requests") }
    return registry.host.node
  }

  func status() throws -> NodeStatus {
    guard let registry else { preconditionFailure("only a registry answers HTTP requests") }
    return try registry.host.status()
  }

  var figures: NodeFigures {
    var figures = NodeFigures()
    figures.connectionCount = connectionCount
    figures.waitingCallCount = pending.value + (registry?.waitingCount ?? 0)
    figures.callCounts = registry?.counts ?? [:]
    figures.storeByteCount = registry?.host.storeByteCount ?? 0
    figures.signing = registry?.host.signing ?? SigningClock()
    figures.software = Version.current
    return figures
  }
}
