import Autobase
import Basics
import ByteCoding
import Corestore
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
package import RegistryNode
package import Transport

/// Presents an invitation to the node that has made it, which adds this one when it runs. A service does this at each start, so it does nothing the second time.
package struct Joining {
  package enum Failure: Error, CustomStringConvertible {
    case ownInvitation
    case unreachable(reasons: [String])
    case notAdded(String, isFinal: Bool)

    package var description: String {
      switch self {
      case .ownInvitation: "this node has made the invitation"
      case .unreachable(let reasons): "cannot reach the node that has invited: " + reasons.joined(separator: "; ")
      case .notAdded(let text, _): "the node that has invited does not add this one: \(text)"
      }
    }
  }

  private let invitation: Invitation

  private static let patienceMilliseconds: UInt64 = TimeScale.scaled(30_000)

  package init(_ invitation: Invitation) { self.invitation = invitation }

  /// - Parameter findDHT: gives the loop the DHT in which to look for the other node, if there is one.
  package func perform(for node: RegistryNode, findDHT: (TransportLoop) throws -> Void = { _ in }) throws {
    guard try !node.hasUsed(invitation), let local = node.localKey, let keyPair = node.serverKeyPair else { return }
    guard keyPair.publicKey != invitation.server else { throw Failure.ownInvitation }
    let loop = try TransportLoop.start()
    defer { waiting { await loop.shutdown() } }
    try findDHT(loop)
    try call(local.bytes + invitation.secret, on: loop)
    try node.store.write {
      if node.base.info.members == 0 { try node.base.setCheckpoint(invitation.checkpoint) }
      try node.remember(invitation)
    }
  }

  /// Tries all addresses at once, since most machines have some that lead nowhere from here.
  private func call(_ request: [UInt8], on loop: TransportLoop) throws {
    let addresses = invitation.addresses.compactMap { TransportAddress($0) } + (loop.dht == nil ? [] : [.dht])
    guard !addresses.isEmpty else { throw Failure.unreachable(reasons: ["it can be found only in a DHT"]) }
    let (results, sink) = AsyncStream<Result<RPCClient, TransportError>>.makeStream()
    for address in addresses {
      RPCClient.dial(
        PeerAddress(publicKey: invitation.server, address: address), on: loop, keyPair: .random(),
        settings: TransportSettings(patienceMilliseconds: Self.patienceMilliseconds),
        onOpen: { sink.yield(.success($0)) }, onEnd: { sink.yield(.failure($0)) })
    }
    let problem: Failure? = waiting { [count = addresses.count] in
      var reasons: [String] = []
      for await result in results.prefix(count) {
        switch result {
        case .failure(let error): reasons.append("\(error)")
        case .success(let client):
          do throws(RPCError) {
            _ = try await client.call(
              NodeMethod.useInvitation.rawValue, request, timeoutMilliseconds: Self.patienceMilliseconds)
            return nil
          } catch {
            return .notAdded(
              error.cause?.message ?? error.message, isFinal: FailureCode(error.cause?.code)?.kind == .refusal)
          }
        }
      }
      return .unreachable(reasons: reasons)
    }
    if let problem { throw problem }
  }
}
