package import Autobase
package import ByteCoding

/// Decides when a quorum read is confirmed: when the node's signed state includes all that was signed anywhere before
/// the read began (docs/internals/adr/0043-fresh-reads-and-repeated-writes.md).
///
/// The node sends a numbered *question*. An indexer answers with its *mark*: its system core, and the final length of
/// its view. It has signed nothing beyond the mark. So once the node's signed state has reached the marks of a
/// majority, no other majority had signed more.
///
/// An answer also counts for all earlier questions, which have lower numbers.
package struct Freshness {
  package struct Answer: Equatable {
    package let question: UInt64
    package let mark: Checkout
    /// The length of the indexer's own log.
    package var logLength: UInt64 = 0

    package init(question: UInt64, mark: Checkout, logLength: UInt64 = 0) {
      (self.question, self.mark, self.logLength) = (question, mark, logLength)
    }
  }

  /// The newest question that a majority has confirmed.
  package private(set) var confirmed: UInt64 = 0
  private var core: Fixed32?
  private var indexers: [Fixed32: Indexer] = [:]

  private struct Indexer {
    /// The newest question that the indexer answered with a mark that this node has reached.
    var reached: UInt64 = 0
    /// The indexer's answers whose marks are not reached yet. Several are kept, since under load the newest is always
    /// ahead of the signatures.
    var open: [Answer] = []
  }

  private static let maximumOpenCount = 256

  package init() {}

  /// Updates ``confirmed``.
  ///
  /// - Parameters:
  ///   - answers: the newest answer of each writer.
  ///   - signed: the node's system core, and the signed length of its view.
  ///   - voters: the indexers of that core.
  package mutating func hear(_ answers: [Fixed32: Answer], signed: Checkout, voters: [Fixed32]) {
    if exchange(&core, with: signed.key) != signed.key { indexers = [:] }
    let reached = voters.map { key in
      var indexer = indexers[key] ?? Indexer()
      if let answer = answers[key], answer.mark.key == signed.key,
        answer.question > indexer.open.last?.question ?? indexer.reached
      {
        indexer.open = indexer.open.prefix(Self.maximumOpenCount - 1) + [answer]
      }
      if let last = indexer.open.lastIndex(where: { $0.mark.length <= signed.length }) {
        indexer.reached = indexer.open[last].question
        indexer.open.removeFirst(last + 1)
      }
      indexers[key] = indexer
      return indexer.reached
    }
    if !voters.isEmpty { confirmed = max(confirmed, reached.sorted(by: >)[voters.count / 2]) }
  }
}

extension Freshness.Answer: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(question)
    writer.value(mark)
    writer.uint(logLength)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (question, mark, logLength) = (try reader.uint(), try reader.value(), try reader.uint())
  }
}
