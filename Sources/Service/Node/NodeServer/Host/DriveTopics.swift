import ByteCoding
import HypercoreCrypto
import RegistryNode
import Transport

/// Announces the drives that a node serves in a DHT, so that a reader needs only a drive's key.
final class DriveTopics {
  private let dht: DHTEndpoint
  private let keyPair: KeyPair
  private let driver: NodeDriver
  private var announced: Set<Fixed32> = []
  private var alarm: Alarm?
  /// Each update reads the heads of all logs of the store, so updates get at most a hundredth of the time.
  private var nextUpdate: UInt64 = 0

  init(_ dht: DHTEndpoint, _ keyPair: KeyPair, _ driver: NodeDriver, on loop: TransportLoop) {
    self.dht = dht
    self.keyPair = keyPair
    self.driver = driver
    alarm = Alarm(on: loop) { [weak self] in self?.update(at: $0) }
    setNeedsUpdate()
  }

  /// To be called when the entries or the drives of the store may have changed.
  func setNeedsUpdate() { alarm?.set(nextUpdate) }

  private func update(at now: UInt64) {
    defer { nextUpdate = now + max(250, 100 * (TransportLoop.now - now)) }
    // A node that is catching up cannot read its entries yet. The blocks that it lacks cause the next update.
    guard let drives = try? driver.servedDrives() else { return }
    for key in announced.subtracting(drives) { dht.leave(discoveryKey(of: key)) }
    for key in drives.subtracting(announced) { dht.join(discoveryKey(of: key), as: keyPair, onPeer: { _ in }) }
    announced = drives
  }
}
