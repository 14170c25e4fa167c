import ByteCoding
import HypercoreCrypto
import Registry
import Transport

/// Keeps a node connected to whichever node of its registry has the default address on this machine.
///
/// That can be another one after each restart. Use it only on the event loop.
final class LocalPeerDiscovery: @unchecked Sendable {
  private let address: TransportAddress
  private let registry: Fixed32
  private let keeper: PeerKeeper
  private let loop: TransportLoop
  private var alarm: Alarm?
  /// Called the first time that no such node is found.
  private var onMiss: (() -> Void)?

  private static let intervalMilliseconds: UInt64 = 1_000
  /// Any program may have the address, and should not be bothered.
  private static let strangerIntervalMilliseconds: UInt64 = 30_000

  init(
    at address: TransportAddress, of registry: Fixed32, for keeper: PeerKeeper, on loop: TransportLoop,
    onMiss: @escaping () -> Void
  ) {
    (self.address, self.registry, self.keeper, self.loop) = (address, registry, keeper, loop)
    self.onMiss = onMiss
    alarm = Alarm(on: loop) { [weak self] _ in self?.look() }
    look()
  }

  private func look() {
    for case .connected in keeper.currentStatus.map(\.state) { return wait(Self.intervalMilliseconds) }
    // The refusal of a wrong key names the right one.
    dial(Fixed32()) {
      $0.close()
    } onEnd: { [self] reason in
      switch reason {
      case .secureStream(.unexpectedRemoteKey(_, let key)): ask(PeerAddress(publicKey: key, address: address))
      case .connectFailed: miss(Self.intervalMilliseconds)
      default: miss(Self.strangerIntervalMilliseconds)
      }
    }
  }

  private func ask(_ peer: PeerAddress) {
    dial(peer.publicKey) { [self] client in
      client.call("status", []) { [self] result in
        let isOurs = (try? Status(decoding: result.get()))?.baseKey == registry
        if isOurs { keeper.found(peer.publicKey, at: [address]) }
        client.close()
        if !isOurs { miss(Self.strangerIntervalMilliseconds) }
      }
    } onEnd: { [self] _ in
      wait(Self.intervalMilliseconds)
    }
  }

  private func dial(
    _ key: Fixed32, onOpen: @escaping @Sendable (RPCClient) -> Void, onEnd: @escaping @Sendable (TransportError) -> Void
  ) {
    RPCClient.dial(
      PeerAddress(publicKey: key, address: address), on: loop, keyPair: .random(), settings: TransportSettings(),
      onOpen: onOpen, onEnd: onEnd)
  }

  private func miss(_ milliseconds: UInt64) {
    onMiss?()
    onMiss = nil
    wait(milliseconds)
  }

  private func wait(_ milliseconds: UInt64) { alarm?.set(loop.now + milliseconds) }
}
