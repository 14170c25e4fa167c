import ByteCoding
import DHTRPC
import HyperDHT

/// Looks for the server of a key, for the peers of a topic, or for both.
struct PeerSearch: Question {
  struct Found {
    /// The peers that announce the key, and the nodes through which they can be reached.
    var peers: [Fixed32: Set<DHTAddress>] = [:]
    var answerCount = 0
    var isComplete = true
  }

  let server: Fixed32?
  let topic: Fixed32
  private var found = Found()
  private var serverSearch: DHTTask?
  private var runningCount = 1

  init(server: Fixed32? = nil, topic: Fixed32) {
    self.server = server
    self.topic = topic
  }

  mutating func ask(_ node: inout DHTNode, now: UInt64) {
    node.query(DHTCommand(.lookup), target: topic, now: now)
    guard let server else { return }
    runningCount += 1
    serverSearch = node.query(DHTCommand(.findPeer), target: DHTTarget.of(server), now: now)
  }

  mutating func take(_ event: DHTEvent, microseconds: UInt64) -> Found? {
    switch event {
    case .queryReply(let task, let reply):
      found.answerCount += 1
      let value = reply.message.value ?? []
      if task == serverSearch {
        // The nodes that know a server forward handshakes to it.
        if let record = try? PeerRecord(decoding: value), record.publicKey == server {
          found.peers[record.publicKey, default: []].insert(reply.from)
        }
      } else if let answer = try? LookupReply(decoding: value) {
        for peer in answer.peers { found.peers[peer.publicKey, default: []].formUnion(peer.relayAddresses) }
      }
    case .queryEnded(_, let result):
      runningCount -= 1
      if case .success(let result) = result {
        found.answerCount += result.answerCount
      } else {
        found.isComplete = false
      }
      if runningCount == 0 { return found }
    default: break
    }
    return nil
  }
}
