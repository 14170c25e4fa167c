import Basics
import ByteCoding
import Glibc
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import RegistryClient
package import RegistryNode
package import Transport

/// Decides whether a node with an empty store creates the database of its ``NamedCluster``, or joins it.
///
/// Only the node at the first address creates one, and only when all nodes have the same list and no database. A
/// majority is not enough: the node that is down may be the only one that still has the data.
package final class ClusterFormation: RPCService {
  private enum Step {
    case create
    case join(Invitation)
    case wait([String])
  }

  private static let reminderMilliseconds: UInt64 = 60_000

  private let cluster: NamedCluster
  private let mayCreate: Bool
  private let keyPair = KeyPair.random()

  /// - Parameter mayCreate: false to wait for a member, even if this node would otherwise create the database.
  package init(_ cluster: NamedCluster, mayCreate: Bool = true) {
    self.cluster = cluster
    self.mayCreate = mayCreate
  }

  /// Answers probes, and probes all addresses until it can decide.
  ///
  /// - Returns: the database to join; nil if this node must create it.
  package func wait(listeningAt addresses: [TransportAddress], _ reporter: Reporter) throws -> Invitation? {
    let loop = try TransportLoop.start()
    defer { waiting { await loop.shutdown() } }
    let started: Result<RPCServer, any Error> = waiting { [self] in
      do {
        return .success(
          try await .start(on: loop, addresses: addresses, keyPair: keyPair, service: self, logger: reporter.logger))
      } catch { return .failure(error) }
    }
    let server = try started.get()
    defer { waiting { await server.drain(timeoutMilliseconds: 0) } }
    var reportTimes: [String: UInt64] = [:]
    var (backoff, generator) = (
      Backoff(firstMilliseconds: 200, limitMilliseconds: 2_000), SystemRandomNumberGenerator()
    )
    while true {
      switch probeAll(on: loop) {
      case .create: return nil
      case .join(let invitation): return invitation
      case .wait(let reasons):
        for reason in reasons where reportTimes[reason, default: 0] <= loop.now {
          reportTimes[reason] = loop.now + Self.reminderMilliseconds
          reporter.notice("waiting for the cluster: \(reason)", event: "cluster")
        }
      }
      usleep(UInt32(TimeScale.scaled(backoff.fail(using: &generator))) * 1_000)
    }
  }

  private func probeAll(on loop: TransportLoop) -> Step {
    let pool: ConnectionPool
    do { pool = cluster.connections(with: try cluster.secret.reload().get(), on: loop) } catch {
      return .wait([error.text])
    }
    defer { pool.close() }
    let probes = pool.perform { [cluster] in cluster.addresses.map { cluster.probe($0, from: nil, pool) } }
    let findings = pool.wait { () -> [NamedCluster.Finding]? in
      let found = probes.compactMap { $0() }
      return found.count == probes.count ? found : nil
    }
    return step(Array(zip(cluster.addresses, findings)))
  }

  package func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    calls.map { call in
      if cluster.isProbe(call) { return cluster.answer(as: keyPair.publicKey, database: nil) }
      if call.request.method == NamedCluster.method { return .failure(.unknownMethod(NamedCluster.method)) }
      return .failure(
        RPCError(RegistryFailure.refused("The node is still waiting to create or join its cluster", .catchingUp)))
    }
  }

  private func step(_ findings: [(address: TransportAddress, finding: NamedCluster.Finding)]) -> Step {
    let replies = findings.compactMap { item in item.finding.reply.map { (address: item.address, reply: $0) } }
    let absent = findings.compactMap { address, finding in
      switch finding {
      case .node: nil as String?
      case .otherSecret: "\(address) uses a different --cluster-secret, or none"
      case .unreachable(let reason): "\(address) does not answer: \(reason)"
      }
    }
    guard let own = replies.first(where: { $0.reply.process == cluster.process })?.address else {
      return .wait(absent + [NamedCluster.notListedText])
    }
    for (address, reply) in replies {
      if let twin = replies.first(where: { $0.reply.process == reply.process && $0.address != address }) {
        return .wait(["\(address) and \(twin.address) are addresses of the same node"])
      }
    }
    let members = replies.compactMap { item in item.reply.database.map { (address: item.address, database: $0) } }
      .filter { $0.database.role == .member }
    if let first = members.first {
      guard let other = members.first(where: { $0.database.isForeign(to: first.database) }) else {
        return .join(first.database.invitation)
      }
      return .wait([
        "\(first.address) and \(other.address) belong to different clusters; stop the node of the wrong cluster"
      ])
    }
    let reasons =
      absent
      + replies.compactMap { address, reply in
        if reply.database != nil {
          return
            "the node at \(address) is not a member of the database that its store holds; if that database "
            + "has no members left, back up the node's store, and then empty the store"
        }
        return reply.list == cluster.list ? nil : "\(address) has a different --cluster list: \(reply.list)"
      }
    guard reasons.isEmpty else { return .wait(reasons) }
    guard own == cluster.addresses[0] else {
      return .wait([
        "the node at \(cluster.addresses[0]), whose address sorts first in "
          + "--cluster, has not created the database yet"
      ])
    }
    return mayCreate ? .create : .wait(["no node has a database, and --no-create keeps this node from creating one"])
  }
}
