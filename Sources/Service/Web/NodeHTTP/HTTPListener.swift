import Basics
package import ByteCoding
package import HTTP
package import ModelHub
package import NodeServer
package import RegistryHTTP
package import RegistryNode
package import Transport

/// Extra methods that HTTP clients can call, too.
package protocol HTTPMethods: ExtraMethods {
  var methods: [String] { get }
  /// Runs one of ``methods`` for ``HTTPHandler``, which traps unless `reply` is called on `loop`.
  func run(
    _ method: String, _ value: [UInt8], for caller: Fixed32, on loop: TransportLoop,
    isAbandoned: @escaping @Sendable () -> Bool, _ reply: @escaping (HTTPResponse) -> Void)
}

/// # NodeHTTP
///
/// The HTTP server of a `NodeServer`. It performs the steps that `RegistryHTTP` chooses for each request, and passes
/// the requests of hub clients to `ModelHub`.
package final class HTTPListener: NodeObserver, @unchecked Sendable {
  private let host: NodeHost
  private let extra: (any HTTPMethods)?
  private let callCounts: () -> [NodeFigures.CallKind: UInt64]
  /// The last measurement, and until when it is used.
  private var space: (value: StoreSpace?, end: UInt64) = (nil, 0)

  /// - Parameter callCounts: gives the numbers of answered calls for ``figures``.
  package init(
    _ host: NodeHost, extra: (any HTTPMethods)? = nil,
    callCounts: @escaping () -> [NodeFigures.CallKind: UInt64] = { [:] }
  ) {
    (self.host, self.extra, self.callCounts) = (host, extra, callCounts)
  }

  /// The address as users type it into a browser or `curl`.
  private static func text(_ endpoint: HTTPServer.Endpoint) -> String {
    if case .unix = endpoint.address { return "\(endpoint.address)" }
    return (endpoint.certificate == nil ? "http://" : "https://") + "\(endpoint.address)"
  }

  /// Starts to answer requests. Call it after the node has started. It blocks on `loop`, so call it from another
  /// thread.
  ///
  /// - Parameter widen: sets the permissions of the Unix socket at a path, and returns the reason if that fails.
  package func listen(
    at endpoints: [HTTPServer.Endpoint], access: Access, hub: Hub, settings: HTTPServerSettings, _ reporter: Reporter,
    on loop: TransportLoop,
    widen: (String) -> String? = { _ in nil }
  ) throws(TransportError) -> NodeServer.AuxiliaryServer {
    var router = Router(
      access: access, observer: self, sharesDrives: host.sharesDrives, commands: extra?.methods ?? [])
    router.defaults = host.service.defaults
    router.mirrorFigures = { hub.mirrorFigures }
    router.conflicts = { [watcher = host.conflicts] in watcher?.index }
    router.index = { [index = host.index] in index.index(at: $0) }
    let handler = HTTPHandler(host, router: router, access: access, hub: hub, extra: extra, on: loop)
    loop.execute { [host] in
      host.onTick = { handler.viewMayHaveChanged() }
      host.index.start()
    }
    let server = try waiting { () -> Result<HTTPServer, TransportError> in
      do throws(TransportError) {
        return .success(
          try await HTTPServer.start(
            on: loop, endpoints: endpoints, service: handler, settings: settings, logger: reporter.logger))
      } catch {
        return .failure(error)
      }
    }.get()
    loop.execute { handler.server = server }
    for endpoint in server.endpoints {
      var problem: String?
      if case .tcp(_, let port) = endpoint.address {
        access.listens(at: UInt16(clamping: port), isEncrypted: endpoint.certificate != nil)
      }
      if let files = endpoint.certificate {
        do {
          let watch = try CertificateWatch(files, url: Self.text(endpoint), reporter)
          loop.execute { [host] in host.driver.https = { watch.status } }
        } catch {
          problem = "\(error)"
        }
      } else if case .unix(let path) = endpoint.address {
        problem = widen(path)
      }
      guard let problem else { continue }
      waiting { await server.drain(timeoutMilliseconds: 0) }
      throw .listenFailed(endpoint.address, reason: problem)
    }
    return NodeServer.AuxiliaryServer(addresses: server.endpoints.map(Self.text)) {
      handler.review()
    } finish: {
      hub.finish(within: TimeScale.scaled(10_000))
    } drain: {
      await server.drain(timeoutMilliseconds: $0)
    }
  }

  package var node: RegistryNode {
    host.assertOnThread()
    return host.node
  }

  package func status() throws -> NodeStatus { try host.status() }

  package var figures: NodeFigures {
    host.assertOnThread()
    var figures = NodeFigures()
    figures.connectionCount = host.connectionCount
    figures.waitingCallCount = (extra?.unfinishedCount ?? 0) + host.calls.waitingCount
    figures.callCounts = callCounts()
    (figures.storeByteCount, figures.freeByteCount) = (host.storeByteCount, host.freeByteCount)
    if case let start = TransportLoop.now, start >= space.end {
      // A store with very many files is measured less often, since the node answers nothing meanwhile.
      let (value, time) = (StoreSpace(of: host.directory), TransportLoop.now - start)
      space = (value, time < 10 ? 0 : start + 200 * time)
    }
    figures.space = space.value
    figures.space?.history = host.node.historySize()
    figures.signing = host.driver.signing
    figures.software = Version.current
    return figures
  }
}
