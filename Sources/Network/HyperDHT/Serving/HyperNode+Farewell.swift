internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto

/// What announcing a server and announcing a topic have in common.
extension HyperNode {
  /// How long to wait after a failed round: a second, then 2, 4 and each time 8 seconds, so that a server is found
  /// within ten seconds after a DHT is back.
  static func retryWait(afterFailures count: Int) -> UInt64 { 1000 << UInt64(min(count, 3)) }

  /// Asks a node for a token with which its announcement can be taken back. The one from back then is not valid any more.
  func askForToken(_ command: PeerCommand, at node: DHTAddress, target: Fixed32, for owner: TaskOwner) {
    request(DHTCommand(command), to: node, target: target, options: Self.farewellOptions, for: owner)
  }

  /// Takes an announcement back at the node that has answered with a token.
  ///
  /// - Returns: false when it has not.
  func takeBack(
    _ keyPair: KeyPair, target: Fixed32, _ result: Result<DHTReply, DHTError>, for owner: TaskOwner
  ) -> Bool {
    guard case .success(let reply) = result, let signable = reply.signable(target) else { return false }
    request(
      DHTCommand(.unannounce), to: reply.from, target: target, value: signable.farewell(of: keyPair).encoded(),
      token: signable.token, options: Self.farewellOptions, for: owner)
    return true
  }

  private static var farewellOptions: RequestOptions {
    var options = RequestOptions()
    options.sends = 2
    return options
  }
}

extension DHTReply {
  /// What a peer signs to announce itself at the node that answered; nil when that node stores nothing.
  func signable(_ target: Fixed32) -> AnnounceSignable? {
    guard let id, let token = message.token else { return nil }
    return AnnounceSignable(target: target, nodeID: id, token: token)
  }
}

extension AnnounceSignable {
  /// A signed message that takes the announcement of a key back.
  func farewell(of keyPair: KeyPair) -> AnnounceMessage {
    message(peer: PeerRecord(publicKey: keyPair.publicKey), unannounce: true, keyPair: keyPair)
  }
}
