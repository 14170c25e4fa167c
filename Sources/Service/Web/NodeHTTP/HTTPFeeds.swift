import Autobase
import Basics
import ByteCoding
import HTTP
import NodeServer
import Registry
import RegistryHTTP
import RegistryNode
import Transport

/// The clients that follow the changes. Each has at most one portion of events on its way. Use it only on the event loop.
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

  /// More would leave no connections for other requests.
  private static let maximumCount = 128
  private static let heartbeatMilliseconds: UInt64 = TimeScale.scaled(15_000)

  /// Makes a call to the registry.
  var ask: ((RegistryService.Call, @escaping (Result<[UInt8], RegistryFailure>) -> Void) -> Void)?
  private let host: NodeHost
  private let turns: Turns
  private var clients: [ObjectIdentifier: Client] = [:]
  /// The clients that wait for their first portion.
  private var startingCount = 0
  private var seen: (hash: Fixed32?, signedLength: UInt64) = (nil, 0)
  private var alarm: Alarm?

  init(_ host: NodeHost, on loop: TransportLoop) {
    self.host = host
    turns = loop.turns
    alarm = Alarm(on: loop) { [unowned self] now in beat(now) }
  }

  /// Starts to send changes as the answer of an exchange; false when there are too many clients.
  ///
  /// The head of the answer waits for the first portion, so that a failure gets its status.
  func add(_ feed: ChangeFeed, _ exchange: HTTPExchange) -> Bool {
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

  func wake() {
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
    client.isAsking = true
    client.isBehind = false
    ask?(client.feed.question) { [weak self] in self?.send($0, to: client) }
  }

  private func send(_ result: Result<[UInt8], RegistryFailure>, to client: Client) {
    // The client comes back with its position, perhaps to another node.
    guard case .success(let events) = result else { return client.stream.end() }
    // A fast client that begins far back would have the node to itself.
    let takesTurn = client.feed.hasMore
    client.isAsking = takesTurn
    if !events.isEmpty { client.stream.write(events) }
    guard takesTurn else { return advance(client) }
    turns.add { [weak self] in
      (client.isAsking, client.isBehind) = (false, true)
      self?.advance(client)
    }
  }

  private func beat(_ now: UInt64) {
    guard !clients.isEmpty else { return }
    for client in clients.values where client.stream.isWritable {
      client.stream.write(ChangeFeed.heartbeat)
      if client.feed.isAhead { client.isBehind = true }
      advance(client)
    }
    alarm?.set(now + Self.heartbeatMilliseconds)
  }
}
