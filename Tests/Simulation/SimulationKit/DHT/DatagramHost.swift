import HyperDHT
import HypercoreCrypto

/// A machine that runs a ``SwarmMember`` and nothing else. It has no disk, so its work takes no time.
final class DatagramHost {
  let machine: Int
  let keyPair: KeyPair
  /// Nil while the machine is down.
  private(set) var member: SwarmMember?
  private unowned let network: DatagramNetwork
  private let settings: () -> HyperSettings
  private var timer = UInt64.max

  init(_ machine: Int, _ network: DatagramNetwork, settings: @escaping () -> HyperSettings) {
    self.machine = machine
    self.network = network
    self.settings = settings
    var generator = network.makeGenerator()
    keyPair = KeyPair(using: &generator)
  }

  /// Starts a program that knows nothing of earlier runs.
  func start() {
    guard member == nil else { return }
    let settings = settings()
    member = SwarmMember(settings, keyPair, network.makeGenerator()) { [unowned network] in
      network.scheduler.now / 1_000
    }
    network.bind(settings) { [unowned self] bytes, sender, socket in act { $0.receive(bytes, from: sender, on: socket) }
    }
    act { _ in }
  }

  /// Ends the program without a word to its peers.
  func stop() { if let member = member.take() { network.bind(member.node.settings, nil) } }

  /// Runs `body`, sends the results, and sets the timer.
  func act(_ body: (SwarmMember) -> Void) {
    guard let member else { return }
    body(member)
    member.advance()
    network.send(member.takeDatagrams(), of: member.node.settings)
    guard let deadline = member.nextDeadline, deadline < timer else { return }
    timer = deadline
    network.scheduler.at(max(deadline * 1_000, network.scheduler.now + 100)) { [unowned self] in
      guard timer == deadline else { return }
      timer = .max
      act { _ in }
    }
  }
}
