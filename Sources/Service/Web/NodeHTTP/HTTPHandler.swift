import ByteCoding
import Corestore
import HTTP
import Hypercore
import HypercoreCrypto
import ModelHub
import NodeServer
import Registry
import RegistryHTTP
import RegistryNode
import Transport

/// Answers HTTP requests with calls to the registry. Requests that arrive together run as one batch, like RPC calls.
final class HTTPHandler: HTTPTransferService, @unchecked Sendable {
  private let router: Router
  private let access: Access
  private let pages: ApplicationPages
  private let hub: Hub
  private let host: NodeHost
  private let loop: TransportLoop
  private let feeds: HTTPFeeds
  private let renderer: GraphRenderer
  private let extra: (any HTTPMethods)?
  private let queryThreads = QueryThreadPool()
  /// The state of the permissions for which the requests in progress were last reviewed.
  private var reviewedChangeCount = 0
  weak var server: HTTPServer?

  init(_ host: NodeHost, router: Router, access: Access, hub: Hub, extra: (any HTTPMethods)?, on loop: TransportLoop) {
    self.router = router
    self.access = access
    pages = ApplicationPages(access)
    self.hub = hub
    self.extra = extra
    self.host = host
    self.loop = loop
    feeds = HTTPFeeds(host, on: loop)
    renderer = GraphRenderer(host, on: loop)
    feeds.ask = host.ask
  }

  func respond(to exchange: HTTPExchange) {
    loop.assertOnThread()
    let step = router.step(for: exchange.request)
    if case .answer(let response) = step {
      access.auditLine(refusing: exchange.request, with: response.status)?.leave(in: host.directory)
    }
    perform(step, exchange)
  }

  func bodyByteCount(for head: HTTPRequest) -> Int? { router.bodyByteCount(for: head) }

  /// The hub's handler for a request, if any. Only a registry has a hub: in another database, the same paths may name
  /// collections.
  func work(for head: HTTPRequest) -> (@Sendable (HTTPTransfer) -> Void)? {
    loop.assertOnThread()
    // Each request comes here first, so its token is judged by the present grants.
    host.followGrants()
    review()
    router.note(head)
    return hub.work(for: head).flatMap { (try? host.node.definition().isRegistry) == false ? nil : $0 }
  }

  /// After a change of the permissions, ends the transfers and feeds that have lost theirs. That also happens before each new
  /// request begins, since a later review would end a request that is just about to be told why it is refused.
  func review() {
    loop.assertOnThread()
    let count = host.rights.changeCount
    if exchange(&reviewedChangeCount, with: count) != count { server?.end { !hub.isStillAuthorized($0) } }
  }

  func commonFields(for head: HTTPRequest) -> HTTPFields { pages.fields(for: head) }

  func cachedResponse(to head: HTTPRequest) -> CachedResponse? {
    loop.assertOnThread()
    router.note(head)
    return hub.cachedResponse(to: head) {
      host.followGrants()
      let context = host.node.store.context
      return try context.isCurrent ? context.changeStamp : context.read { context.changeStamp }
    }
  }

  func refusal(_ status: HTTPStatus, code: String, _ reason: String) -> HTTPResponse {
    Router.refusal(status, code: code, reason)
  }

  private func perform(_ step: Step, _ exchange: HTTPExchange) {
    loop.assertOnThread()
    // The client has gone.
    guard exchange.isOpen else { return }
    switch step {
    case .answer(let response): exchange.answer(router.complete(response, for: exchange.request))
    case .ask(var call, let next):
      nonisolated(unsafe) let exchange = exchange
      call.isAbandoned = { exchange.checkAbandoned() }
      call.state = call.state ?? CallState()
      if call.writes { (call.caller, call.provenRight) = (key(of: exchange.request), nil) }
      host.ask(call) { [self, writes = call.writes] result in
        nonisolated(unsafe) let proceed = { [self] in
          let step = next(result)
          // A wait for signatures begins at once, or it would also wait for the writes that come meanwhile.
          guard case .ask(let call, _) = step, !RegistryMethod.waits(call.method) else {
            return perform(step, exchange)
          }
          loop.turns.add { [self] in if !exchange.checkAbandoned() { perform(step, exchange) } }
        }
        // Let the new log entries leave first, if the writes of all other nodes wait for them.
        if writes, host.driver.takesTurns { loop.execute { proceed() } } else { proceed() }
      }
    case .run(let method, let value):
      extra?.run(method, value, for: key(of: exchange.request), on: loop, isAbandoned: exchange.hasEnded) { [self] in
        perform(.answer($0), exchange)
      }
    case .work(let work, let otherwise):
      nonisolated(unsafe) let (exchange, otherwise) = (exchange, otherwise)
      queryThreads.add { [self, hasEnded = exchange.hasEnded] in
        let response = hasEnded() ? nil : work()
        loop.execute { [self] in perform(response.map { .answer($0) } ?? otherwise, exchange) }
      }
    case .draw: renderer.draw { [self] in perform(.answer($0), exchange) }
    case .askPeers(let answer): host.askPeers { [self] in perform(.answer(answer($0)), exchange) }
    case .follow(let feed):
      if !feeds.add(feed, exchange) {
        exchange.answer(refusal(.unavailable, code: "BUSY", "too many clients are following the change feed"))
      }
    }
  }

  /// The caller's key for a request's token. If the token has just lost its write permission, a key without
  /// permissions.
  private func key(of request: HTTPRequest) -> Fixed32 {
    (try? access.caller(of: request, needing: .write))?.keyPair.publicKey ?? Fixed32()
  }

  /// Sends new changes to the clients that follow them. Call it whenever the view may have changed.
  func viewMayHaveChanged() { feeds.wake() }
}
