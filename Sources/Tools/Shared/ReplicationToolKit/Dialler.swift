import ByteCoding
import HypercoreCrypto
import RegistryClient
import ToolKit
import Transport

/// Makes the connections and searches that the ``Dials`` of a job ask for.
final class Dialler: @unchecked Sendable {
  private let job: ReplicationJob
  private let connections: ConnectionPool
  private let admits: (Fixed32) -> Bool
  private var nextSearch: UInt64 = 0

  /// A peer that has not even sent its keep-alive, due every five seconds, is cut off or has moved.
  private static let silenceMilliseconds: UInt64 = TimeScale.scaled(8_000)
  private static let searchMilliseconds: UInt64 = TimeScale.scaled(3_000)

  /// - Parameter admits: whether a peer that a search finds may be dialled.
  init(_ job: ReplicationJob, over connections: ConnectionPool, admits: @escaping (Fixed32) -> Bool) {
    (self.job, self.connections, self.admits) = (job, connections, admits)
  }

  /// Does what is due.
  func advance(to now: UInt64) {
    connections.loop.assertOnThread()
    guard !job.isOver else { return }
    job.dials.takeDue(at: now).forEach(dial)
    guard now >= nextSearch, job.dials.missed != nil, job.isStalled(at: now), let dht = connections.loop.dht else {
      return
    }
    nextSearch = now + Self.searchMilliseconds
    for topic in job.dials.searched.map({ discoveryKey(of: $0) }) {
      dht.join(topic) { [self] key in
        if !job.isOver, key != connections.keyPair.publicKey, admits(key) { job.dials.found(key) }
      } onRound: { _ in
        dht.leave(topic)
      }
    }
  }

  private func dial(_ address: PeerAddress) {
    let line = connections.line(to: address)
    line.whenDialled { [job] in
      guard !job.isOver else { return }
      line.join(job) { peer, connection in
        connection.limitSilence(to: Self.silenceMilliseconds)
        return job.parts(with: peer, on: connection, dialled: address)
      }
      guard case .unreachable(let error) = line.state else { return }
      if job.dials.addresses.count > 1, let peer = job.dials[address], peer.isFirst {
        Messages.warning(peer.text(error))
      }
      job.dials.failed(address, error, at: TransportLoop.now)
      job.look(at: TransportLoop.now)
    }
  }
}
