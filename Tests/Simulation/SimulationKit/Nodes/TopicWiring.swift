import Autobase
import ByteCoding
import HyperDHT
import HypercoreCrypto
import RegistryNode
import TestSupport

/// Lets a process find its peers by the registry's key, as with `--dht`, and carries its frames in datagrams.
final class TopicWiring: Wiring {
  let member: SwarmMember
  private unowned let process: NodeProcess
  private let network: DatagramNetwork
  private var events: [SwarmMember.Event] = []
  private var ends: [(stream: SwarmStream, connection: SimulatedConnection)] = []

  init(_ process: NodeProcess, _ network: DatagramNetwork, _ generator: SeededGenerator) {
    self.process = process
    self.network = network
    let owner = process.owner
    member = SwarmMember(network.serverSettings(owner.index), process.node.serverKeyPair!, generator) {
      [unowned owner] in owner.milliseconds
    }
    member.onEvent = { [unowned self] in events.append($0) }
  }

  private var owner: SimulatedNode { process.owner }

  func start() {
    network.bind(member.node.settings) { [owner, member] bytes, sender, socket in
      owner.post("datagram \(bytes.count)", isRoutine: true) { _ in member.receive(bytes, from: sender, on: socket) }
    }
    member.serve(topic: discoveryKey(of: process.node.base.key))
  }

  var nextDeadline: UInt64? { events.isEmpty ? member.nextDeadline : member.now }

  /// Every step advances the member, in ``deliver()``.
  func expire() {}

  func deliver() throws {
    member.advance()
    while !events.isEmpty { try handle(events.removeFirst()) }
  }

  private func handle(_ event: SwarmMember.Event) throws {
    let world = owner.world
    func node(_ key: Fixed32) throws -> SimulatedNode {
      guard let node = world.nodes.first(where: { $0.publicKey == key }) else {
        throw Violation("\(owner.name) has found the key \(key.short), which no node has")
      }
      return node
    }
    switch event {
    case .dialled(let key): world.note("\(owner.name) dials \(try node(key).name)")
    case .opened(let stream):
      let connection = SimulatedConnection(owner, to: try node(stream.key), stream.role, stream.outcome.handshakeHash)
      world.note("\(owner.name) \(stream.isOutgoing ? "connects to" : "accepts") \(connection.remote.name)")
      ends.append((stream, connection))
      try process.opened(connection)
    case .message(let stream, let frame):
      if let end = ends.first(where: { $0.stream === stream }) { try process.received(frame, on: end.connection) }
    case .closed(let stream, let reason):
      guard let index = ends.firstIndex(where: { $0.stream === stream }) else { return }
      let connection = ends.remove(at: index).connection
      world.note("\(owner.name) loses \(connection.remote.name): \(reason)")
      connection.isOpen = false
      process.closed(connection)
    }
  }

  func send(_ output: [(connection: SimulatedConnection, frames: [[UInt8]])]) {
    for (connection, frames) in output {
      if let end = ends.first(where: { $0.connection === connection }) { frames.forEach(end.stream.send) }
    }
    let (datagrams, incarnation) = (member.takeDatagrams(), owner.incarnation)
    guard !datagrams.isEmpty else { return }
    owner.ringWasWork()
    network.scheduler.at(owner.disk.time) { [owner, network, settings = member.node.settings] in
      if owner.incarnation == incarnation { network.send(datagrams, of: settings) }
    }
  }

  func close(_ connection: SimulatedConnection) {
    ends.first { $0.connection === connection }?.stream.close("isolated")
  }

  /// Peers hear nothing of a process that is killed, even if its machine goes on.
  func stop(isPowerCut: Bool) { network.bind(member.node.settings, nil) }
}
