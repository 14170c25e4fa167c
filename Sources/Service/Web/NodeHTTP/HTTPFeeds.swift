import Autobase
import Basics
import ByteCoding
import HTTP
import NodeServer
import Registry
import RegistryHTTP
import RegistryNode
import Transport

/// Streams change feeds to HTTP clients. Each client has at most one batch of events in flight.
final class HTTPFeeds {
  private final class Client {
    let feed: ChangeFeed
    let stream: HTTPStream
    var isAsking = false
    /// Whether the view has changed since the client last got everything.
    var isBehind = true

    init(_ feed: ChangeFeed, _ stream: HTTPStream) {
      self.feed = feed
      self.stream = stream
    }
  }

  /// The limit on clients, which leaves connections for other requests.
  private static let maximumCount = 128
  private static let heartbeatMilliseconds: UInt64 = TimeScale.scaled(15_000)

  /// Makes a call to the registry.
  var ask: ((RegistryService.Call, @escaping (Result<[UInt8], RegistryFailure>) -> Void) -> Void)?
  private let host: NodeHost
  private let turns: Turns
  private var clients: [ObjectIdentifier: Client] = [:]
  /// The number of clients that wait for their first batch.
  private var startingCount = 0
  private var seen: (hash: Fixed32?, signedLength: UInt64) = (nil, 0)
  private var alarm: Alarm?

  init(_ host: NodeHost, on loop: TransportLoop) {
    self.host = host
    turns = loop.turns
    alarm = Alarm(on: loop) { [unowned self] now in sendHeartbeats(now) }
  }

  /// Starts to send changes as the answer of an exchange; false when there are too many clients.
  ///
  /// The response's headers wait for the first batch, so that a failure can set the HTTP status.
  func add(_ feed: ChangeFeed, _ exchange: HTTPExchange) -> Bool {
    host.assertOnThread()
    guard clients.count + startingCount < Self.maximumCount else { return false }
    startingCount += 1
    ask?(feed.question) { [weak self] result in
      guard let self else { return }
      startingCount -= 1
      guard exchange.isOpen else { return }
      // An error status ends an `EventSource` for good, which a restart must not.
      if case .failure(let failure) = result, FailureCode(failure.code) != .stopping {
        return exchange.answer(ChangeFeed.response(to: failure))
      }
      let client = Client(feed, exchange.stream(Router.complete(Router.eventStream)))
      let id = ObjectIdentifier(client)
      clients[id] = client
      client.stream.onWritable = { [unowned self, unowned client] in advance(client) }
      client.stream.onEnd = { [weak self] in self?.clients[id] = nil }
      if clients.count == 1 { alarm?.set(TransportLoop.now + Self.heartbeatMilliseconds) }
      send(result, to: client)
    }
    return true
  }

  /// Sends new changes to the clients if the view has changed.
  func wake() {
    host.assertOnThread()
    guard !clients.isEmpty, let view = try? host.node.base.view(RegistryView.name) else { return seen = (nil, 0) }
    guard (view.treeHash, view.signedLength) != seen else { return }
    seen = (view.treeHash, view.signedLength)
    for client in clients.values {
      client.isBehind = true
      advance(client)
    }
  }

  private func advance(_ client: Client) {
    guard client.isBehind, !client.isAsking, client.stream.isWritable else { return }
    if client.feed.isOnlySigned { host.driver.requestVotesForFollower(at: TransportLoop.now) }
    client.isAsking = true
    client.isBehind = false
    ask?(client.feed.question) { [weak self] in self?.send($0, to: client) }
  }

  private func send(_ result: Result<[UInt8], RegistryFailure>, to client: Client) {
    // After a failure, the client reconnects with its position, perhaps to another node.
    guard case .success(let events) = result else { return client.stream.end() }
    // Yield between batches, or a fast client that starts far back would starve other requests.
    let yields = client.feed.hasMore
    client.isAsking = yields
    if !events.isEmpty { client.stream.write(events) }
    guard yields else { return advance(client) }
    turns.add { [weak self] in
      (client.isAsking, client.isBehind) = (false, true)
      self?.advance(client)
    }
  }

  private func sendHeartbeats(_ now: UInt64) {
    guard !clients.isEmpty else { return }
    for client in clients.values where client.stream.isWritable {
      if client.feed.isFresh { client.feed.isHeartbeatDue = true } else { client.stream.write(ChangeFeed.heartbeat) }
      if client.feed.isAhead || client.feed.isFresh { client.isBehind = true }
      advance(client)
    }
    alarm?.set(now + Self.heartbeatMilliseconds)
  }
}
