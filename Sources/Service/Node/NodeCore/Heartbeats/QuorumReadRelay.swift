import ByteCoding
import HypercoreCrypto

/// Carries the ``QuorumRead`` of a node that has no connections to a majority, and the answers back on the same way.
///
/// Each node passes a question on once. The answers are signed, so those in between need not be members.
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

  /// To the questions of this node, by writer.
  private(set) var answers: [Fixed32: Freshness.Answer] = [:]
  /// From where each question came first, since the last two calls of ``forgetOldWays()``.
  private var ways: (new: [Question: CardPeer], old: [Question: CardPeer]) = ([:], [:])

  private static let maximumWayCount = 8_192

  func way(back question: Question) -> CardPeer? { ways.new[question] ?? ways.old[question] }

  /// - Returns: whether the question is to be answered and passed on.
  mutating func admit(_ question: Question, from peer: CardPeer) -> Bool {
    guard way(back: question) == nil, ways.new.count < Self.maximumWayCount else { return false }
    ways.new[question] = peer
    return true
  }

  mutating func forgetOldWays() { ways = ([:], ways.new) }

  /// - Returns: whether the answer is news.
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
