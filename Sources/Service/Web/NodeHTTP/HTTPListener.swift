import Basics
package import ByteCoding
package import HTTP
package import ModelHub
package import NodeServer
package import RegistryHTTP
package import RegistryNode
package import Transport

/// Methods beside those of the database, which HTTP clients can call.
package protocol HTTPMethods: ExtraMethods {
  var methods: [String] { get }
  /// Calls one of them. Both this and `reply` run on the loop.
  func run(
    _ method: String, _ value: [UInt8], for caller: Fixed32, on loop: TransportLoop,
    isAbandoned: @escaping @Sendable () -> Bool, _ reply: @escaping (HTTPResponse) -> Void)
}

/// # NodeHTTP
///
/// The HTTP server of a `NodeServer`: it carries out what `RegistryHTTP` makes of each request, and passes those of the hub's
/// clients to `ModelHub`.
package final class HTTPListener: NodeObserver, @unchecked Sendable {
  private let host: NodeHost
  private let extra: (any HTTPMethods)?
  private let callCounts: () -> [NodeFigures.CallKind: UInt64]

  /// - Parameter callCounts: for the metrics; called on the event loop.
  package init(
    _ host: NodeHost, extra: (any HTTPMethods)? = nil,
    callCounts: @escaping () -> [NodeFigures.CallKind: UInt64] = { [:] }
  ) {
    (self.host, self.extra, self.callCounts) = (host, extra, callCounts)
  }

  /// The address as users type it into a browser or `curl`.
  private static func text(_ address: TransportAddress) -> String {
    if case .unix = address { "\(address)" } else { "http://\(address)" }
  }

  /// Starts to answer requests. Call this after the node has started, and not on its loop.
  ///
  /// - Parameter widen: lets others use the Unix socket at a path, or says why it cannot.
  package func listen(
    at address: TransportAddress, access: Access, hub: Hub, connectionCount: Int, _ reporter: Reporter,
    on loop: TransportLoop,
    widen: (String) -> String? = { _ in nil }
  ) throws(TransportError) -> NodeServer.SideServer {
    var router = Router(
      access: access, observer: self, sharesDrives: host.sharesDrives, commands: extra?.methods ?? [])
    router.index = { [index = host.index] in index.index(at: $0) }
    let face = HTTPHandler(host, router: router, access: access, hub: hub, extra: extra, on: loop)
    loop.execute { [host] in
      host.onTurn = { face.viewMayHaveChanged() }
      host.index.start()
    }
    let server = try waiting { () -> Result<HTTPServer, TransportError> in
      var settings = HTTPServerSettings()
      settings.connectionCount = connectionCount
      do throws(TransportError) {
        return .success(
          try await HTTPServer.start(
            on: loop, address: address, service: face, settings: settings, logger: reporter.logger))
      } catch {
        return .failure(error)
      }
    }.get()
    if case .unix(let path) = address, let reason = widen(path) {
      waiting { await server.drain(timeoutMilliseconds: 0) }
      throw .listenFailed(address, reason: reason)
    }
    return NodeServer.SideServer(address: Self.text(server.address)) {
      server.end { !hub.stillAdmits($0) }
    } finish: {
      hub.finish(within: TimeScale.scaled(10_000))
    } drain: {
      await server.drain(timeoutMilliseconds: $0)
    }
  }

  package var node: RegistryNode { host.node }

  package func status() throws -> NodeStatus { try host.status() }

  package var figures: NodeFigures {
    var figures = NodeFigures()
    figures.connectionCount = host.connectionCount
    figures.waitingCallCount = (extra?.unfinishedCount ?? 0) + host.calls.waitingCount
    figures.callCounts = callCounts()
    (figures.storeByteCount, figures.freeByteCount) = (host.storeByteCount, host.freeByteCount)
    figures.signing = host.driver.signing
    figures.software = Version.current
    return figures
  }
}
