import Basics
import ByteCoding
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import RegistryClient
package import RegistryNode
package import Transport

/// Presents an invitation to the node that issued it. That node adds this one as a member once this one runs.
///
/// A service joins at each start, so an invitation that the store has already used is ignored.
package struct Joining {
  package enum Failure: Error, CustomStringConvertible {
    case ownInvitation
    case unreachable(reasons: [String])
    case notAdded(String, isFinal: Bool)

    package var description: String {
      switch self {
      case .ownInvitation: "this node made the invitation itself, so it cannot use the invitation to join"
      case .unreachable(let reasons):
        "cannot reach the node that made the invitation: " + reasons.joined(separator: "; ")
      case .notAdded(let text, _): "the node that made the invitation refuses to add this node: \(text)"
      }
    }
  }

  private let invitation: Invitation

  private static let timeoutMilliseconds: UInt64 = TimeScale.scaled(30_000)

  package init(_ invitation: Invitation) { self.invitation = invitation }

  /// - Parameter findDHT: attaches a DHT to the loop, if there is one in which to look for the inviting node.
  package func perform(for node: RegistryNode, findDHT: (TransportLoop) throws -> Void = { _ in }) throws {
    // The first node of a restored cluster is a member already, and the invitation would lead it to the old cluster.
    if try node.beganRestoredCluster(), (try? node.isWriter()) == true { return try node.rememberDHT(of: invitation) }
    guard try !node.hasUsed(invitation), let local = node.localKey, let keyPair = node.serverKeyPair else { return }
    guard keyPair.publicKey != invitation.server else { throw Failure.ownInvitation }
    let loop = try TransportLoop.start()
    defer { waiting { await loop.shutdown() } }
    try findDHT(loop)
    try call(local.bytes + invitation.secret, on: loop)
    try node.remember(invitation)
  }

  /// Sends the request to the inviting node. Dials all its addresses at once, since some are usually unreachable.
  private func call(_ request: [UInt8], on loop: TransportLoop) throws {
    let addresses = invitation.addresses.compactMap { TransportAddress($0) } + (loop.dht == nil ? [] : [.dht])
    guard !addresses.isEmpty else { throw Failure.unreachable(reasons: ["that node can be found only through a DHT"]) }
    let nodes = ConnectionPool(as: .random(), timeoutMilliseconds: Self.timeoutMilliseconds, on: loop)
    defer { nodes.close() }
    let lines = nodes.perform {
      addresses.map { nodes.line(to: PeerAddress(publicKey: invitation.server, address: $0)) }
    }
    let server = try nodes.wait { () throws(Failure) -> PeerAddress? in
      var reasons: [String] = []
      for line in lines {
        switch line.state {
        case .open: return line.server
        case .unreachable(let reason), .ended(let reason): reasons.append("\(reason)")
        case .dialling: break
        }
      }
      if reasons.count == lines.count { throw .unreachable(reasons: reasons) }
      return nil
    }
    do { _ = try NodeClient([server], over: nodes).call(NodeMethod.useInvitation.rawValue, request) } catch let refusal
      as NodeClient.Refusal
    {
      throw Failure.notAdded(refusal.reason, isFinal: refusal.code?.kind == .refusal)
    } catch NodeClient.NoAnswer.silent(_, let error) {
      throw Failure.notAdded(error.message, isFinal: false)
    } catch NodeClient.NoAnswer.unreachable(let reason) {
      throw Failure.unreachable(reasons: ["\(reason)"])
    }
  }
}
