import ByteCoding
import HypercoreCrypto
import ToolKit
import Transport

/// Makes the connections and searches that the ``Dials`` of a job ask for. Belongs to the event loop.
final class Dialler: @unchecked Sendable {
  private let job: ReplicationJob
  private let loop: TransportLoop
  private let keyPair: KeyPair
  private let settings: TransportSettings
  private let admits: (Fixed32) -> Bool
  private var nextSearch: UInt64 = 0

  /// A peer that has not even sent its keep-alive, due every five seconds, is cut off or has moved.
  private static let silenceMilliseconds: UInt64 = TimeScale.scaled(8_000)
  private static let searchMilliseconds: UInt64 = TimeScale.scaled(3_000)

  /// - Parameter admits: whether a peer that a search finds may be dialled.
  init(
    _ job: ReplicationJob, on loop: TransportLoop, keyPair: KeyPair, settings: TransportSettings,
    admits: @escaping (Fixed32) -> Bool
  ) {
    var settings = settings
    settings.idleTimeoutMilliseconds = Self.silenceMilliseconds
    self.job = job
    self.loop = loop
    self.keyPair = keyPair
    self.settings = settings
    self.admits = admits
  }

  /// Does what is due.
  func advance(to now: UInt64) {
    guard !job.isOver else { return }
    job.dials.takeDue(at: now).forEach(dial)
    guard now >= nextSearch, job.dials.missed != nil, job.isStalled(at: now), let dht = loop.dht else { return }
    nextSearch = now + Self.searchMilliseconds
    for topic in job.dials.searched.map({ discoveryKey(of: $0) }) {
      dht.join(topic) { [self] key in
        if key != keyPair.publicKey, admits(key) { job.dials.found(key) }
      } onRound: { _ in
        dht.leave(topic)
      }
    }
  }

  private func dial(_ address: PeerAddress) {
    Connector.dial(address, on: loop, keyPair: keyPair, settings: settings) { [job] remote, connection in
      job.isOver ? nil : job.session(with: remote, on: connection, dialled: address)
    } onFailure: { [job] error in
      guard !job.isOver else { return }
      if job.dials.addresses.count > 1, let peer = job.dials[address], peer.isFirst {
        Messages.warning(peer.text(error))
      }
      job.dials.failed(address, error, at: TransportLoop.now)
      job.look(at: TransportLoop.now)
    }
  }
}
