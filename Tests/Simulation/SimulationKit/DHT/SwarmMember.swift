import ByteCoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import Hyperswarm
import TestSupport
import UDX

/// A node of the DHT with a swarm and its encrypted streams, joined as `Transport` joins them, but without sockets.
final class SwarmMember {
  typealias Datagram = (bytes: [UInt8], socket: DHTSocket, target: DHTAddress)

  enum Event {
    case dialled(Fixed32)
    case opened(SwarmStream)
    case message(SwarmStream, [UInt8])
    case closed(SwarmStream, reason: String)
  }

  let node: HyperNode
  let swarm: Swarm<SwarmStream>
  var onEvent: (Event) -> Void = { _ in }
  private(set) var streams: [SwarmStream] = []
  private let keyPair: KeyPair
  private let clock: () -> UInt64
  private var generator: SeededGenerator
  private var attempts: [(task: ConnectTask, key: Fixed32, deadline: UInt64)] = []

  private static let connectTimeout: UInt64 = 10_000

  init(_ settings: HyperSettings, _ keyPair: KeyPair, _ generator: SeededGenerator, clock: @escaping () -> UInt64) {
    var generator = generator
    node = HyperNode(settings, generator: SeededGenerator(seed: generator.next()), now: clock())
    swarm = Swarm(ownKey: keyPair.publicKey, generator: SeededGenerator(seed: generator.next()))
    self.keyPair = keyPair
    self.clock = clock
    self.generator = generator
    node.start(now: now)
  }

  var now: UInt64 { clock() }

  /// Announces this node's key, and connects to the other peers of a topic if there is one.
  func serve(topic: Fixed32?) {
    swarm.start(now: now)
    node.listen(keyPair, now: now) { _ in true }
    if let topic { node.join(topic, as: keyPair, now: now) }
  }

  func dial(_ key: Fixed32) {
    onEvent(.dialled(key))
    attempts.append((node.connect(to: key, keyPair: keyPair, now: now), key, now + Self.connectTimeout))
  }

  // MARK: The loop

  func receive(_ bytes: [UInt8], from sender: DHTAddress, on socket: DHTSocket) {
    node.receive(bytes, from: sender, on: socket, now: now)
  }

  /// Handles the datagrams that have arrived, and everything that is due.
  func advance() {
    node.advance(to: now)
    for attempt in attempts where attempt.deadline <= now { node.giveUp(attempt.task) }
    handleEvents()
    for stream in streams where stream.nextDeadline <= now { stream.expire() }
    if swarm.nextDeadline ?? .max <= now { swarm.advance(to: now).forEach(dial) }
  }

  func takeDatagrams() -> [Datagram] {
    var datagrams: [Datagram] = []
    func take(_ batch: UDXDatagrams) -> Bool {
      batch.forEach { datagrams.append((Array($0), DHTSocket(rawValue: batch.socket.number), batch.address)) }
      return true
    }
    repeat {
      handleEvents()
      datagrams += node.takeDatagrams().map { ($0.bytes, $0.socket, $0.to) }
    } while node.streams.send(at: now, take)
    return datagrams
  }

  var nextDeadline: UInt64? {
    [node.nextDeadline, swarm.nextDeadline, attempts.first?.deadline, streams.map(\.nextDeadline).min()]
      .compactMap(\.self).min()
  }

  private func handleEvents() {
    while let event = node.nextEvent() {
      switch event {
      case .found(let peer, _): swarm.found(peer.publicKey, now: now)
      case .accepted(let peer, _): add(peer)
      case .connected(let task, let peer):
        attempts.removeAll { $0.task == task }
        add(peer)
      case .failed(let task, let error):
        guard let index = attempts.firstIndex(where: { $0.task == task }) else { continue }
        swarm.failed(attempts.remove(at: index).key, because: "\(error)", now: now)
      case .stream(let event): streams.first { $0.stream === event.stream }?.handle(event)
      case .ready, .statusChanged, .announced, .notAnnounced, .closed, .searched, .left: break
      }
    }
  }

  private func add(_ peer: PeerConnection) {
    let stream = SwarmStream(peer, header: generator.bytes(SecretStream.headerCount), of: self)
    streams.append(stream)
    stream.start()
  }

  func remove(_ stream: SwarmStream) { streams.removeAll { $0 === stream } }
}
