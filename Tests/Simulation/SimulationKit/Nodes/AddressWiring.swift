import TestSupport

/// Connects a process to its ``SimulatedNode/peers``, as with `--peer`, over the connections of the ``Network``.
final class AddressWiring: Wiring {
  private unowned let process: NodeProcess
  private var dialer: Dialer

  init(_ process: NodeProcess, _ generator: SeededGenerator) {
    self.process = process
    dialer = Dialer(generator)
  }

  private var owner: SimulatedNode { process.owner }
  private var network: Network { owner.world.network }

  func start() {
    for peer in owner.peers { dialer.add(peer.index, at: process.now) }
    // A real node dials the addresses in the heartbeats of all members. Once is enough for them to answer in time.
    for node in owner.world.trusted where owner.dialsAll && node.index > owner.index {
      network.dial(from: owner, to: node)
    }
  }

  var nextDeadline: UInt64? { dialer.nextDeadline }

  func expire() { for index in dialer.due(at: process.now) { network.dial(from: owner, to: owner.world.nodes[index]) } }

  /// The network posts each frame by itself.
  func deliver() {}

  func send(_ output: [(connection: SimulatedConnection, frames: [[UInt8]])]) {
    for (connection, frames) in output { network.send(frames, from: connection, at: owner.disk.time) }
  }

  func close(_ connection: SimulatedConnection) {
    network.ended(connection, isSilent: false)
    owner.lost(connection)
  }

  func stop(isPowerCut: Bool) {
    for end in process.connections { network.ended(end, isSilent: isPowerCut) }
    // The system also ends the connections that a paused or busy process has not taken up yet.
    for end in network.links.flatMap({ [$0.clientEnd, $0.serverEnd] }) where end.isOpen && end.owner === process.owner {
      network.ended(end, isSilent: isPowerCut)
    }
  }

  func opened(_ connection: SimulatedConnection) throws {
    guard connection.isOpen else { return }
    dialer.connected(connection.remote.index, at: process.now)
    try process.opened(connection)
  }

  func dialFailed(_ server: SimulatedNode) { dialer.ended(server.index, at: process.now) }

  func closed(_ connection: SimulatedConnection) {
    process.closed(connection)
    if !process.connections.contains(where: { $0.remote === connection.remote }) { dialFailed(connection.remote) }
  }
}
