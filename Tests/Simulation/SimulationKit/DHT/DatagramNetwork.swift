import ByteCoding
import DHTRPC
import HyperDHT
import TestSupport

/// Carries datagrams between the machines of a ``Network``, and runs the nodes of their DHT.
///
/// Each datagram has a delay of its own, so they overtake each other. Some are lost, and some arrive twice.
final class DatagramNetwork {
  typealias Receiver = (_ bytes: [UInt8], _ sender: DHTAddress, _ socket: DHTSocket) -> Void

  let scheduler: Scheduler
  private let network: Network
  private var generator: SeededGenerator
  private var sockets: [DHTAddress: (socket: DHTSocket, receive: Receiver)] = [:]
  private(set) var dhtNodes: [DatagramHost] = []
  /// Of 100 datagrams, how many are lost, and how many are doubled.
  var damage = 0
  private(set) var datagramCount = 0
  private(set) var byteCount = 0

  /// DHT nodes have machines of their own, with numbers from here on.
  private static let firstDHTMachine = 1 << 16
  private static let dhtPort: UInt16 = 49737

  init(_ scheduler: Scheduler, _ network: Network, _ generator: SeededGenerator) {
    self.scheduler = scheduler
    self.network = network
    self.generator = generator
  }

  private static func host(_ machine: Int) -> IPv4Address { IPv4Address(bits: 60 << 24 | UInt32(machine + 1)) }
  private static func machine(_ address: DHTAddress) -> Int { Int(address.host.bits & 0xff_ffff) - 1 }

  // MARK: Programs

  /// Starts the nodes of the DHT one after the other, and lets them find each other.
  func startDHT(count: Int) throws {
    for machine in Self.firstDHTMachine..<Self.firstDHTMachine + count {
      var settings = settings(machine, port: Self.dhtPort)
      settings.dht.publicAddress = DHTAddress(host: Self.host(machine), port: Self.dhtPort)
      settings.dht.isPersistent = true
      settings.dht.isFirewalled = false
      settings.dht.hasClientSocket = false
      let node = DatagramHost(machine, self) { settings }
      dhtNodes.append(node)
      node.start()
      try scheduler.run(until: scheduler.now + 100_000)
    }
  }

  /// The settings of `rpc-serve`, with ports that are new at each start, as with a DHT on the loopback.
  func serverSettings(_ machine: Int) -> HyperSettings {
    var settings = settings(machine, port: UInt16.random(in: 32_768..<61_000, using: &generator))
    settings.dht.isPersistent = false
    return settings
  }

  private func settings(_ machine: Int, port: UInt16) -> HyperSettings {
    var settings = HyperSettings(dht: DHTSettings(serverPort: port))
    settings.localHosts = [Self.host(machine)]
    settings.dht.bootstrapNodes = dhtNodes.prefix(3).map { DHTAddress(host: Self.host($0.machine), port: Self.dhtPort) }
    return settings
  }

  func makeGenerator() -> SeededGenerator { SeededGenerator(seed: generator.next()) }

  // MARK: Datagrams

  private func address(_ socket: DHTSocket, _ settings: HyperSettings) -> DHTAddress {
    DHTAddress(host: settings.localHosts[0], port: settings.dht.serverPort + (socket == .server ? 0 : 1))
  }

  /// Opens the sockets of a program, or closes them when there is no receiver.
  func bind(_ settings: HyperSettings, _ receive: Receiver?) {
    for socket in [DHTSocket.server, .client] { sockets[address(socket, settings)] = receive.map { (socket, $0) } }
  }

  func send(_ datagrams: [SwarmMember.Datagram], of settings: HyperSettings) {
    for (bytes, socket, target) in datagrams {
      let sender = address(socket, settings)
      let lot = Int.random(in: 0..<100, using: &generator)
      guard lot >= damage, network.reaches(Self.machine(sender), Self.machine(target)) else { continue }
      for _ in 0..<(lot < 2 * damage ? 2 : 1) {
        scheduler.after(network.someDelay()) { [self] in
          guard let (socket, receive) = sockets[target] else { return }
          datagramCount += 1
          byteCount += bytes.count
          receive(bytes, sender, socket)
        }
      }
    }
  }
}
