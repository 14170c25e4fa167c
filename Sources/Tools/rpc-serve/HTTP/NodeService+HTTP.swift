import Glibc
import HTTP
import Logging
import RegistryHTTP
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

/// Where the HTTP server listens, and for whom.
struct HTTPSetup {
  var address: TransportAddress
  var tokens: [AccessToken]
}

extension NodeService {
  /// Starts to answer HTTP requests. Call this from the main thread, after the service has started.
  func listen(_ setup: HTTPSetup, on loop: TransportLoop, logger: Logger) throws(TransportError) -> HTTPServer {
    guard let registry else { preconditionFailure("only a registry answers HTTP requests") }
    let isUnix = if case .unix = setup.address { true } else { false }
    let access = Access(tokens: setup.tokens, isOpen: setup.address.isLocal, checksHost: !isUnix)
    let face = HTTPFace(registry, access: access, observer: self, on: loop)
    loop.execute {
      registry.counts = [:]
      registry.onTurn = { face.viewMayHaveChanged() }
    }
    return try waiting { () -> Result<HTTPServer, TransportError> in
      do throws(TransportError) {
        return .success(try await HTTPServer.start(on: loop, address: setup.address, service: face, logger: logger))
      } catch {
        return .failure(error)
      }
    }.get()
  }
}

extension NodeService: NodeObserver {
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
