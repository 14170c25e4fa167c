import ByteCoding
import HypercoreCrypto

/// Relays the ``QuorumRead`` of a node that is not connected to a majority, and returns the answers by the same route.
///
/// Each node forwards a question once. The answers are signed, so the relaying nodes need not be members.
struct QuorumReadRelay {
  struct Question: Hashable {
    /// The key of the log of the node that asks.
    let asker: Fixed32
    let number: UInt64
  }

  struct Answer {
    let asker: Fixed32
    let writer: Fixed32
    let content: Freshness.Answer
    var signature: [UInt8] = []

    var question: Question { Question(asker: asker, number: content.question) }

    func signable(registry: Fixed32) -> [UInt8] {
      Self.constant.bytes + registry.bytes + asker.bytes + content.encoded()
    }

    private static let constant = namespace("hypertools/far-answer", 0)
  }

  /// The newest relayed answers to this node's questions, by writer key.
  private(set) var answers: [Fixed32: Freshness.Answer] = [:]
  /// The peer from which each question first came. An entry lasts until the second call of ``expireRoutes()``.
  private var routes: (new: [Question: CardPeer], old: [Question: CardPeer]) = ([:], [:])

  private static let maximumRouteCount = 8_192

  func route(back question: Question) -> CardPeer? { routes.new[question] ?? routes.old[question] }

  /// Records the route back to the node that asks.
  ///
  /// - Returns: whether the question is to be answered and passed on.
  mutating func admit(_ question: Question, from peer: CardPeer) -> Bool {
    guard route(back: question) == nil, routes.new.count < Self.maximumRouteCount else { return false }
    routes.new[question] = peer
    return true
  }

  mutating func expireRoutes() { routes = ([:], routes.new) }

  /// Stores an answer to a question of this node.
  ///
  /// - Returns: false if the answer is not newer than the stored one, or its signature is invalid.
  mutating func take(_ answer: Answer, of card: NodeCard, registry: Fixed32) -> Bool {
    guard answer.question.number > answers[card.writer]?.question ?? 0,
      verifySignature(answer.signature, of: answer.signable(registry: registry), publicKey: card.signer)
    else { return false }
    answers[card.writer] = answer.content
    return true
  }
}

extension QuorumReadRelay.Question: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.fixed32(asker)
    writer.uint(number)
  }

  init(from reader: inout Reader) throws(DecodingError) { (asker, number) = (try reader.fixed32(), try reader.uint()) }
}

extension QuorumReadRelay.Answer: CompactCodable {
  func encode(into output: inout Writer) {
    output.fixed32(asker)
    output.fixed32(writer)
    output.value(content)
    output.raw(signature)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    (asker, writer) = (try reader.fixed32(), try reader.fixed32())
    (content, signature) = (try reader.value(), try reader.fixed64())
  }
}
