import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import RegistryNode
import ToolKit
import Transport
import TransportToolKit

/// Presents an invitation to the node that has made it, which adds this one when it runs. A service does this at each start, so it does nothing the second time.
struct Joining {
  let invitation: Invitation

  private static let patienceMilliseconds: UInt64 = TimeScale.scaled(30_000)

  func perform(for node: RegistryNode) throws {
    guard try !node.hasUsed(invitation), let local = node.localKey, let keyPair = node.serverKeyPair else { return }
    guard keyPair.publicKey != invitation.server else {
      throw ToolError(
        .usage, "this node has made the invitation", hint: "use it on the new node, or with another --store")
    }
    try call(local.bytes + invitation.secret)
    try node.store.write {
      if node.base.info.members == 0 { try node.base.setCheckpoint(invitation.checkpoint) }
      try node.remember(invitation)
    }
  }

  /// Tries all addresses at once, since most machines have some that lead nowhere from here.
  private func call(_ request: [UInt8]) throws {
    let loop = try TransportLoop.forTool()
    defer { waiting { await loop.shutdown() } }
    var addresses = invitation.addresses.compactMap { TransportAddress($0) }
    if !invitation.dht.isEmpty, case let dht = try DHTOptions.parse([]).or(invitation.dht), try !dht.nodes().isEmpty {
      try loop.find([ServerArgument(PeerAddress(publicKey: invitation.server, address: .dht))], in: dht)
      addresses.append(.dht)
    }
    let (results, sink) = AsyncStream<Result<RPCClient, TransportError>>.makeStream()
    for address in addresses {
      RPCClient.dial(
        PeerAddress(publicKey: invitation.server, address: address), on: loop, keyPair: .random(),
        settings: TransportSettings(patienceMilliseconds: Self.patienceMilliseconds),
        onOpen: { sink.yield(.success($0)) }, onEnd: { sink.yield(.failure($0)) })
    }
    let problem: ToolError? = waiting { [count = addresses.count] in
      var reasons: [String] = []
      for await result in results.prefix(count) {
        switch result {
        case .failure(let error): reasons.append("\(error)")
        case .success(let client):
          do throws(RPCError) {
            _ = try await client.call(
              NodeMethod.useInvitation.rawValue, request, timeoutMilliseconds: Self.patienceMilliseconds)
            return nil
          } catch { return Self.refusal(error) }
        }
      }
      return ToolError(
        .temporary, "cannot reach the node that has invited: " + reasons.joined(separator: "; "),
        hints: ["does it run, and does its firewall admit that port?", "its --advertise names another address"])
    }
    if let problem { throw problem }
  }

  private static func refusal(_ error: RPCError) -> ToolError {
    let text = "the node that has invited does not add this one: \(error.cause?.message ?? error.message)"
    guard FailureCode(error.cause?.code)?.kind == .refusal else {
      return ToolError(.temporary, text, hint: "run the same command again")
    }
    return ToolError(.refused, text, hint: "`registry-admin invite` on a member prints a new token")
  }
}
