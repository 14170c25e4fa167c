import ByteCoding
import HTTP
import HypercoreCrypto
import ModelHub
import NodeServer
import Registry
import RegistryHTTP
import RegistryNode
import Transport

/// Answers HTTP requests with calls to the registry. Those that arrive at one moment are one batch, like other calls.
///
/// Use it only on the event loop.
final class HTTPHandler: HTTPTransferService, @unchecked Sendable {
  private let router: Router
  private let access: Access
  private let hub: Hub
  private let host: NodeHost
  private let loop: TransportLoop
  private let feeds: HTTPFeeds
  private let renderer: GraphRenderer
  private let extra: (any HTTPMethods)?
  private let readers = QueryThreadPool()

  init(_ host: NodeHost, router: Router, access: Access, hub: Hub, extra: (any HTTPMethods)?, on loop: TransportLoop) {
    self.router = router
    self.access = access
    self.hub = hub
    self.extra = extra
    self.host = host
    self.loop = loop
    feeds = HTTPFeeds(host, on: loop)
    renderer = GraphRenderer(host, on: loop)
    feeds.ask = host.ask
  }

  func respond(to exchange: HTTPExchange) {
    let step = router.step(for: exchange.request)
    if case .answer(let response) = step {
      access.auditLine(refusing: exchange.request, with: response.status)?.leave(in: host.directory)
    }
    take(step, exchange)
  }

  func bodyByteCount(for head: HTTPRequest) -> Int? { router.bodyByteCount(for: head) }

  /// Another database may have collections with the names of the hub's paths.
  func work(for head: HTTPRequest) -> (@Sendable (HTTPTransfer) -> Void)? {
    hub.work(for: head).flatMap { (try? host.node.definition().isRegistry) == false ? nil : $0 }
  }

  func refusal(_ status: HTTPStatus, code: String, _ reason: String) -> HTTPResponse {
    Router.refusal(status, code: code, reason)
  }

  private func take(_ step: Step, _ exchange: HTTPExchange) {
    // The client has gone.
    guard exchange.isOpen else { return }
    switch step {
    case .answer(let response): exchange.answer(router.complete(response, for: exchange.request))
    case .ask(var call, let next):
      nonisolated(unsafe) let exchange = exchange
      call.isAbandoned = { exchange.checkAbandoned() }
      call.progress = call.progress ?? CallState()
      if call.writes { (call.caller, call.provenRight) = (key(of: exchange.request), nil) }
      host.ask(call) { [self] result in
        let step = next(result)
        guard case .ask = step else { return take(step, exchange) }
        loop.turns.add { [self] in if !exchange.checkAbandoned() { take(step, exchange) } }
      }
    case .run(let method, let value):
      extra?.run(method, value, for: key(of: exchange.request), on: loop, isAbandoned: exchange.hasEnded) { [self] in
        take(.answer($0), exchange)
      }
    case .work(let work, let otherwise):
      nonisolated(unsafe) let (exchange, otherwise) = (exchange, otherwise)
      readers.add { [self, hasEnded = exchange.hasEnded] in
        let response = hasEnded() ? nil : work()
        loop.execute { [self] in take(response.map { .answer($0) } ?? otherwise, exchange) }
      }
    case .draw: renderer.draw { [self] in take(.answer($0), exchange) }
    case .askPeers(let answer): host.askPeers { [self] in take(.answer(answer($0)), exchange) }
    case .follow(let feed):
      if !feeds.add(feed, exchange) {
        exchange.answer(refusal(.unavailable, code: "BUSY", "too many clients follow the changes"))
      }
    }
  }

  /// The key that stands for the token of a request; one without rights if that has lost them just now.
  private func key(of request: HTTPRequest) -> Fixed32 {
    (try? access.caller(of: request, needing: .write))?.keyPair.publicKey ?? Fixed32()
  }

  /// Sends new changes to the clients that follow them. Call it whenever the view may have changed.
  func viewMayHaveChanged() { feeds.wake() }
}
