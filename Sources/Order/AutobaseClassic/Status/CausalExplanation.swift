public import Autobase
import ByteCoding

/// Explains the position of an entry in the causal order.
public struct CausalExplanation: Sendable, Hashable {
  /// The newest remaining entry of an input when the explained entry was chosen.
  public struct Head: Sendable, Hashable {
    /// The entry.
    public var node: Checkout
    /// Another head that has seen this one, so that it could not be chosen; nil for a candidate.
    public var seenBy: Checkout?
    /// For a candidate: how many entries it has seen that no other candidate has seen.
    public var size: UInt64?
  }

  /// The rule that decided.
  public enum Reason: Sendable, Hashable {
    /// Every other head was seen by another one.
    case onlyCandidate
    /// It had the smallest size among the candidates; the next one had size `next`.
    case smallest(next: UInt64)
    /// Other candidates had the same size but larger keys.
    case smallerKey
    /// The next entry of its batch was chosen directly before it: a batch stays together.
    case batch(of: Checkout)
  }

  /// The explained entry.
  public var node: Checkout
  /// The position of the entry, counted from the oldest one.
  public var index: Int
  /// The number of entries in the order.
  public var count: Int
  /// The position of the entry in its batch.
  public var batch: BatchPosition
  /// The number of bytes of its value; nil in an ack.
  public var valueLength: Int?
  /// The entries that its writer had seen.
  public var clock: CausalClock
  /// The newest of these entries, without those that another one of them has seen.
  public var references: [Checkout]
  /// The newest remaining entry of each input, including this entry or the last one of its batch.
  public var prefix: CausalClock
  /// The number of entries that the prefix clock covers.
  public var operations: UInt64
  /// The heads at this position: candidates first, in ascending order of size.
  public var heads: [Head]
  /// Why this entry was chosen.
  public var reason: Reason
  /// The previous entry in the order.
  public var before: Checkout?
  /// The next entry in the order.
  public var after: Checkout?
}

extension CausalHistory {
  /// Explains an entry that was read; nil for others.
  ///
  /// - Throws: ``ClassicError``, or an error of the storage.
  public func explain(_ node: Checkout) throws -> CausalExplanation? {
    guard let index = position(node) else { return nil }
    let entry = entry(index)
    // The last entry of a batch decides the position of the whole batch.
    let end = index + min(Int(clamping: entry.batch.rest), count - 1 - index)
    let prefix = prefix(end)
    let heads = try Self.rank(prefix.entries.map { try base.node($0.key, $0.seq) })
    var reason = CausalExplanation.Reason.onlyCandidate
    let candidates = heads.compactMap(\.size)
    if !entry.batch.isLast {
      reason = .batch(of: Checkout(key: node.key, length: node.length + UInt64(end - index)))
    } else if candidates.count > 1 {
      reason = candidates[1] > candidates[0] ? .smallest(next: candidates[1]) : .smallerKey
    }
    let older = index > firstIndex ? self.node(index - 1) : nil
    return CausalExplanation(
      node: node, index: index, count: count, batch: entry.batch, valueLength: entry.valueLength,
      clock: try base.node(node.key, node.length - 1).clock, references: references(index), prefix: prefix,
      operations: prefix.operations, heads: heads, reason: reason, before: older,
      after: index + 1 < count ? self.node(index + 1) : nil)
  }

  /// The newest remaining entries after all entries that follow `index` were taken.
  private func prefix(_ index: Int) -> CausalClock {
    var clock = start
    for place in (index + 1..<max(count, index + 1)).reversed() {
      let passed = node(place)
      clock[passed.key] = passed.length > 1 ? passed.length - 2 : nil
    }
    return clock
  }

  /// The heads with their sizes, in the order in which they would be chosen.
  private static func rank(_ nodes: [InputNode]) -> [CausalExplanation.Head] {
    let seenBy = nodes.map { node in
      nodes.first { $0.key != node.key && $0.sees(node) }.map { Checkout(key: $0.key, length: $0.seq + 1) }
    }
    let forks = nodes.indices.filter { seenBy[$0] == nil }.map { nodes[$0] }
    let heads = nodes.indices.map { i in
      let node = Checkout(key: nodes[i].key, length: nodes[i].seq + 1)
      return CausalExplanation.Head(
        node: node, seenBy: seenBy[i], size: seenBy[i] == nil ? size(nodes[i], among: forks) : nil)
    }
    return heads.sorted { a, b in
      let (x, y) = (a.size ?? .max, b.size ?? .max)
      return x != y ? x < y : a.node.key < b.node.key
    }
  }

  /// How many entries a candidate has seen that no other candidate has seen.
  private static func size(_ node: InputNode, among forks: [InputNode]) -> UInt64 {
    node.clock.entries.reduce(0) { sum, entry in
      let others = forks.lazy.filter { $0.key != node.key }.compactMap { $0.clock[entry.key] }.map { $0 + 1 }.max() ?? 0
      return sum + (entry.seq + 1 > others ? entry.seq + 1 - others : 0)
    }
  }
}
