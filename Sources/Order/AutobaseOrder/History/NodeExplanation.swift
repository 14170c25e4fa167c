public import ByteCoding

/// Explains a node's position in the order, and what would make it final.
public struct NodeExplanation: Sendable, Hashable {
  /// A node that the explained node references.
  public struct Reference: Sendable, Hashable {
    /// The referenced node.
    public var node: Checkout
    /// Its position; nil when it is not in this order.
    public var index: Int?
    /// Whether its position is final. This is also true for nodes before the start of this order.
    public var isIndexed: Bool
  }

  /// Why a node comes before the next one.
  public enum Precedence: Sendable, Hashable {
    /// The later node references the earlier one, or follows it in the same log.
    case dependency
    /// Neither node depends on the other, and the smaller core key comes first.
    case smallerKey
    /// The earlier node was final before the later one was considered.
    case earlierGroup
    /// The later node is optimistic: it comes as late as possible, before the first node that references it.
    case optimistic
  }

  /// An adjacent node in the order.
  public struct Neighbour: Sendable, Hashable {
    /// The adjacent node.
    public var node: Checkout
    /// Why it is on this side of the explained node.
    public var precedence: Precedence
  }

  /// What must happen before a node becomes final.
  public enum Wait: Sendable, Hashable {
    /// One of these indexers must write a node that has seen it.
    case link(from: [Fixed32])
    /// The oldest open nodes compete, so none of them can become final alone. An indexer must join their branches, or
    /// others must vote for a node that does.
    case merge(of: [Checkout], from: [Fixed32])
    /// `needed` more of these indexers must vote for an indexer's node.
    case votes(for: Checkout, from: [Fixed32], needed: Int)
    /// `needed` more of these indexers must show that they have seen a majority of votes for an indexer's node.
    case quorum(for: Checkout, from: [Fixed32], needed: Int)
  }

  /// The explained node.
  public var node: Checkout
  /// Its position in the order.
  public var index: Int
  /// Whether the position is final.
  public var isIndexed: Bool
  /// Blocks left in its atomic batch, including this one.
  public var batch: UInt64
  /// The size of its value in bytes; nil in an acknowledgement.
  public var valueLength: Int?
  /// Whether an indexer wrote it.
  public var isVote: Bool
  /// Whether it joins branches of indexers.
  public var isMerge: Bool
  /// The heads that its writer knew, and the previous node of the same log.
  public var references: [Reference]
  /// The node before it in the order.
  public var before: Neighbour?
  /// The node after it in the order.
  public var after: Neighbour?
  /// Why it is final; nil in the tip.
  public var decision: OrderDecision?
  /// The votes for it, if an indexer wrote it and it is in the tip.
  public var poll: Poll?
  /// For a node in the tip, each indexer's first node that has seen it.
  public var seenBy: [Checkout]
  /// What must happen before it becomes final; nil when it is final.
  public var wait: Wait?
}

extension OrderHistory {
  /// Explains a node; nil when it is not in the order.
  public func explain(_ node: Checkout) -> NodeExplanation? {
    guard let index = position(node) else { return nil }
    let entry = entries[index]
    var explanation = NodeExplanation(
      node: node, index: index, isIndexed: index < indexedCount, batch: entry.batch, valueLength: entry.valueLength,
      isVote: entry.isVote, isMerge: entry.isMerge, references: references(entry).map { reference($0) },
      decision: entry.group.map { decisions[$0] }, seenBy: [])
    if index > 0 {
      explanation.before = .init(node: entries[index - 1].node, precedence: precedence(index - 1, index))
    }
    if index + 1 < entries.count {
      explanation.after = .init(node: entries[index + 1].node, precedence: precedence(index, index + 1))
    }
    if let open = openNode(node), !explanation.isIndexed { explainOpen(open, &explanation) }
    return explanation
  }

  /// The nodes that a node references: its heads, and the previous node of the same log.
  func references(_ entry: Entry) -> [Checkout] {
    let own = Checkout(key: entry.node.key, length: entry.node.length - 1)
    return own.length == 0 || entry.heads.contains(own) ? entry.heads : entry.heads + [own]
  }

  private func reference(_ node: Checkout) -> NodeExplanation.Reference {
    let index = position(node)
    let isIndexed = index.map { $0 < indexedCount } ?? isBeforeStart(node)
    return NodeExplanation.Reference(node: node, index: index, isIndexed: isIndexed)
  }

  private func precedence(_ first: Int, _ second: Int) -> NodeExplanation.Precedence {
    let (a, b) = (entries[first], entries[second])
    if references(b).contains(a.node) { return .dependency }
    if a.group != b.group { return .earlierGroup }
    return a.node.key < b.node.key ? .smallerKey : .optimistic
  }

  private func explainOpen(_ node: Node, _ explanation: inout NodeExplanation) {
    let consensus = linearizer.consensus
    let seenBy = consensus.firstNodes(above: node, visit: linearizer.nextVisit())
    explanation.seenBy = seenBy.map { Checkout($0) }
    if node.writer.indexer != nil { explanation.poll = Poll(node, consensus) }
    explanation.wait = wait(node, seenBy)
  }

  /// The most likely way for an open node to become final. That is a vote on an indexer's oldest open node which is
  /// related to it, or, when none of these can get enough votes, on a merge of their branches.
  private func wait(_ node: Node, _ seenBy: [Node]) -> NodeExplanation.Wait {
    let consensus = linearizer.consensus
    guard !seenBy.isEmpty else { return .link(from: indexers) }
    let tails = consensus.indexerTails().filter { tail in
      tail === node || consensus.sees(node, tail) || seenBy.contains { consensus.sees($0, tail) }
    }
    let polls = tails.map { Poll($0, consensus) }.filter(\.isOpen)
    if let poll = polls.first(where: { $0.node == Checkout(node) }) ?? Poll.closest(polls) { return poll.wait }
    let merges = linearizer.tipNodes.filter { merge in
      merge.merge != nil && seenBy.contains { consensus.sees(merge, $0) }
    }
    if let poll = Poll.closest(merges.map { Poll($0, consensus) }.filter(\.isOpen)) { return poll.wait }
    return .merge(of: tails.map { Checkout($0) }, from: indexers)
  }

}

extension Poll {
  /// The poll with the most votes; the first of several.
  package static func closest(_ polls: [Poll]) -> Poll? {
    let most = polls.map { $0.votes.count }.max() ?? 0
    return polls.first { $0.votes.count == most }
  }

  /// Whether a majority can still vote for the node, and a majority can still see these votes, before another node
  /// becomes final.
  public var isOpen: Bool {
    voters.count { $0.vote != nil || $0.canVote } >= majority
      && voters.count { $0.knowledge == .quorum || $0.isImpartial } >= majority
  }

  /// What is missing to make the node final: the indexers that could help, and how many of them are needed.
  public var wait: NodeExplanation.Wait {
    if votes.count < majority {
      return .votes(for: node, from: voters.filter(\.canVote).map(\.key), needed: majority - votes.count)
    }
    let unaware = voters.filter { $0.knowledge != .quorum && $0.isImpartial }.map(\.key)
    return .quorum(for: node, from: unaware, needed: max(1, majority - quorum.count))
  }
}

extension Poll.Voter {
  /// Whether the indexer's next node can be a vote.
  fileprivate var canVote: Bool { answer == .unseen }
}

extension Consensus {
  /// Each indexer's first node that has seen an open node, which may be the node itself.
  fileprivate func firstNodes(above node: Node, visit: UInt64) -> [Node] {
    var first = [Node?](repeating: nil, count: indexers.count)
    var stack = [node]
    node.visit = visit
    while let next = stack.popLast() {
      if let place = next.writer.indexer, next.length < first[place]?.length ?? .max { first[place] = next }
      for dependent in next.dependents where dependent.visit != visit {
        dependent.visit = visit
        stack.append(dependent)
      }
    }
    return first.compactMap { $0 }
  }
}
