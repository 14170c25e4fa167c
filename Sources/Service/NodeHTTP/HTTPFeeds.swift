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
  private var seen: Fixed32?
  private var alarm: Alarm?

  init(_ host: NodeHost, on loop: TransportLoop) {
    self.host = host
    turns = loop.turns
    alarm = Alarm(on: loop) { [unowned self] now in beat(now) }
  }

  /// Starts to send changes as the answer of an exchange; false when there are too many clients.
  func add(_ feed: ChangeFeed, _ exchange: HTTPExchange) -> Bool {
    guard clients.count < Self.maximumCount else { return false }
    let client = Client(feed, exchange.stream(Router.complete(Router.eventStream)))
    let id = ObjectIdentifier(client)
    clients[id] = client
    client.stream.onWritable = { [unowned self, unowned client] in advance(client) }
    client.stream.onEnd = { [weak self] in self?.clients[id] = nil }
    if clients.count == 1 { alarm?.set(TransportLoop.now + Self.heartbeatMilliseconds) }
    advance(client)
    return true
  }

  func wake() {
    guard !clients.isEmpty else { return }
    let hash = try? host.node.base.view(RegistryView.name).treeHash
    guard hash != seen else { return }
    seen = hash
    for client in clients.values {
      client.isBehind = true
      advance(client)
    }
  }

  private func advance(_ client: Client) {
    guard client.isBehind, !client.isAsking, client.stream.isWritable else { return }
    client.isAsking = true
    client.isBehind = false
    ask?(client.feed.question) { [weak self] result in
      client.isAsking = false
      guard let self else { return }
      switch result {
      case .success(let events):
        // A fast client that begins far back would have the node to itself.
        let takesTurn = events.count >= ChangeCursor.portionByteCount || events.suffix(3) == ChangeFeed.heartbeat[...]
        client.isAsking = takesTurn
        if !events.isEmpty {
          client.isBehind = true
          client.stream.write(events)
        }
        guard takesTurn else { return advance(client) }
        turns.add { [weak self] in
          client.isAsking = false
          self?.advance(client)
        }
      // The client comes back with its position, perhaps to another node.
      case .failure: client.stream.end()
      }
    }
  }

  private func beat(_ now: UInt64) {
    guard !clients.isEmpty else { return }
    for client in clients.values where client.stream.isWritable { client.stream.write(ChangeFeed.heartbeat) }
    alarm?.set(now + Self.heartbeatMilliseconds)
  }
}
