public import ByteCoding

/// Why a group of nodes is final: the votes at the time of the decision.
///
/// A group is the oldest open node of an indexer, or several of them when only a merge of their branches was final. All
/// open nodes that these have seen become final with them.
public struct OrderDecision: Sendable, Hashable {
  /// The indexer nodes of the group.
  public var nodes: [Poll]
  /// The merge of branches that makes them final; nil when they are final by themselves.
  public var merge: Poll?
  /// The number of indexers that form a majority.
  public var majority: Int
  /// The number of active indexers when the group was decided.
  public var indexerCount: Int
}

/// The votes for one node of an indexer.
public struct Poll: Sendable, Hashable {
  /// An indexer's answer.
  public enum Answer: Sendable, Hashable {
    /// This node is the indexer's vote.
    case vote(Checkout)
    /// No node of the indexer has seen the node in question.
    case unseen
    /// This node could have been the vote, but has not seen the node in question and competes with it.
    case competes(Checkout)
    /// This node would be the vote, but has also seen a competing node.
    case ambiguous(Checkout, competitor: Checkout)
  }

  /// What an indexer's log shows about the votes of others.
  public enum Knowledge: Sendable, Hashable {
    /// Neither of the following.
    case none
    /// The indexer has a node that has seen the node in question and no competitor.
    case newer
    /// The indexer has seen a majority of the votes.
    case quorum
  }

  /// The answer of one indexer.
  public struct Voter: Sendable, Hashable {
    /// The key of the indexer's log.
    public var key: Fixed32
    /// Whether it votes, and if not, why.
    public var answer: Answer
    /// What it knows of the others' votes.
    public var knowledge: Knowledge
    /// Whether it has seen no competitor, so that its next node can help.
    public var isImpartial = true

    /// The node that is its vote, if any.
    public var vote: Checkout? {
      if case .vote(let node) = answer { node } else { nil }
    }
  }

  /// The node in question.
  public var node: Checkout
  /// All indexers, in their order.
  public var voters: [Voter]
  /// The number of indexers that form a majority.
  public var majority: Int

  /// The nodes that vote for the node in question, in the order of the indexers.
  public var votes: [Checkout] { voters.compactMap(\.vote) }
  /// The indexers that have seen a majority of the votes. When they are a majority themselves, the node is final.
  public var quorum: [Fixed32] { voters.filter { $0.knowledge == .quorum }.map(\.key) }
  /// Whether all indexers have written something strictly newer, which also makes the node final.
  public var isNewerEverywhere: Bool { voters.allSatisfy { $0.knowledge != .none } }
}

extension Poll {
  /// Counts the votes for an open node of an active indexer.
  package init(_ node: Node, _ consensus: Consensus) {
    self.node = Checkout(node)
    majority = consensus.majority
    let ballot = consensus.ballot
    let keys = consensus.indexers.map(\.key)
    guard let place = node.writer.indexer else { preconditionFailure("votes are for nodes of indexers") }
    ballot.count(node, by: place)
    voters = keys.indices.map { i in
      let knowledge: Knowledge =
        switch ballot.confirmation(by: i) {
        case .unseen: .none
        case .newer: .newer
        case .acknowledged: .quorum
        }
      let answer: Answer =
        switch ballot.answer(of: i) {
        case .vote(let length): .vote(Checkout(key: keys[i], length: length))
        case .unseen: .unseen
        case .competes(let length): .competes(Checkout(key: keys[i], length: length))
        case .ambiguous(let length, let competitor, let competitorLength):
          .ambiguous(
            Checkout(key: keys[i], length: length),
            competitor: Checkout(key: keys[competitor], length: competitorLength))
        }
      return Voter(key: keys[i], answer: answer, knowledge: knowledge, isImpartial: ballot.isImpartial(i))
    }
  }
}

extension Checkout {
  package init(_ node: Node) { self.init(key: node.writer.key, length: node.length) }
}
