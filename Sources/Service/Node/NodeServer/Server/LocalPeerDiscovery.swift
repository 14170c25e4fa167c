import ByteCoding
import HypercoreCrypto
import Transport

/// Keeps a node connected to whichever node of its registry has the default address on this machine.
///
/// A different node may have that address after each restart. Any user of the machine can take the address, so
/// the node that is found there gets no permission: a private node admits it only as a member.
final class LocalPeerDiscovery: @unchecked Sendable {
  private let address: TransportAddress
  private let registry: Fixed32
  private let keeper: PeerKeeper
  private let loop: TransportLoop
  private var alarm: Alarm?
  /// Called the first time that no node of the registry is found at the address.
  private var onMiss: (() -> Void)?

  private static let intervalMilliseconds: UInt64 = 1_000
  /// The longer interval after an unrelated program has answered at the address, so as not to disturb it.
  private static let foreignIntervalMilliseconds: UInt64 = 30_000

  init(
    at address: TransportAddress, of registry: Fixed32, for keeper: PeerKeeper, on loop: TransportLoop,
    onMiss: @escaping () -> Void
  ) {
    (self.address, self.registry, self.keeper, self.loop) = (address, registry, keeper, loop)
    self.onMiss = onMiss
    alarm = Alarm(on: loop) { [weak self] _ in self?.probe() }
    probe()
  }

  private func probe() {
    loop.assertOnThread()
    for case .connected in keeper.currentStatus.map(\.state) { return wait(Self.intervalMilliseconds) }
    // Dial with a wrong key: the handshake's error reveals the server's key.
    dial(Fixed32()) { [self] reason in
      switch reason {
      case .secureStream(.unexpectedRemoteKey(_, let key)): dial(key) { [self] _ in wait(Self.intervalMilliseconds) }
      case .connectFailed: miss(Self.intervalMilliseconds)
      default: miss(Self.foreignIntervalMilliseconds)
      }
    }
  }

  /// Asks the server with this key whether it belongs to the registry. The probe proves a random key, so that it
  /// displaces no connection of this node.
  private func dial(_ key: Fixed32, onFailure: @escaping @Sendable (TransportError) -> Void) {
    Connector.dial(
      PeerAddress(publicKey: key, address: address), on: loop, keyPair: .random(), settings: TransportSettings(),
      makeSession: { [self] _, connection in
        let probe = RegistryProbe(for: registry, on: connection) { [self] isOurs in
          guard isOurs else { return miss(Self.foreignIntervalMilliseconds) }
          keeper.found(key, at: [address])
          wait(Self.intervalMilliseconds)
        }
        return ConnectionRouter([probe])
      }, onFailure: onFailure)
  }

  private func miss(_ milliseconds: UInt64) {
    onMiss?()
    onMiss = nil
    wait(milliseconds)
  }

  private func wait(_ milliseconds: UInt64) { alarm?.set(loop.now + milliseconds) }
}
