public import ByteCoding

/// The order of the nodes of several logs, and why it is so. It starts at the beginning of the logs or at a final state
/// of a base.
///
/// The logs are read and ordered once, in the same way as in a running base. The votes behind each decision are kept,
/// in a few dozen bytes per node.
public final class OrderHistory {
  /// An ordered node.
  public struct Entry: Sendable, Hashable {
    /// The writer's key, and the node's position in the log, counted from 1.
    public var node: Checkout
    /// Blocks left in its atomic batch, including this one.
    public var batch: UInt64
    /// The first bytes of the value, up to the limit given to the initializer; nil in an acknowledgement.
    public var value: [UInt8]?
    /// The size of the whole value in bytes; nil in an acknowledgement.
    public var valueLength: Int?
    /// The heads that its writer knew.
    public var heads: [Checkout]
    /// Whether an indexer wrote it, which makes it a vote.
    public var isVote: Bool
    /// Whether it joins branches of indexers.
    public var isMerge: Bool
    /// The group with which it became final, as an index of ``OrderHistory/decisions``; nil in the tip.
    public var group: Int?
  }

  /// All nodes: first the final ones, then the tip.
  public private(set) var entries: OrderEntries
  /// The number of final nodes.
  public private(set) var indexedCount = 0
  /// Why each group is final.
  public private(set) var decisions = OrderDecisions()
  /// The points at which logs could not be read further.
  public private(set) var gaps: [NodeOrder.Gap] = []
  /// The polls on the oldest open nodes of indexers, and on open merges that have a majority of votes.
  public private(set) var openPolls: [Poll] = []
  /// The active indexers.
  public private(set) var indexers: [Fixed32] = []

  /// The length of the system view in the final state at which the order starts; 0 when it starts at the beginning of
  /// the logs.
  public let systemLength: UInt64

  private let walk: OrderWalk
  package var linearizer: Linearizer { walk.linearizer }

  /// Orders logs whose messages are all in memory.
  ///
  /// - Parameters:
  ///   - logs: the messages of each writer; a repeated key continues the same log.
  ///   - epochs: the successive sets of indexers.
  ///   - keptBytes: the number of bytes kept of each value.
  public convenience init(_ logs: [WriterMessages], epochs: [IndexerEpoch], keptBytes: Int = .max) throws {
    let (keys, messages) = logs.joined()
    try self.init(OrderWalk.Input(keys, epochs) { GivenMessages(list: messages[$0] ?? []) }, keptBytes: keptBytes)
  }

  /// Orders logs whose messages are read on demand.
  ///
  /// - Parameters:
  ///   - logs: the writers, with the number of messages of each.
  ///   - epochs: the successive sets of indexers.
  ///   - keptBytes: the number of bytes kept of each value.
  ///   - message: returns the message at a length, counted from 1. A `DecodingError` ends that log; other errors are
  ///     rethrown.
  public convenience init(
    _ logs: [Checkout], epochs: [IndexerEpoch], keptBytes: Int = .max,
    message: @escaping (Checkout) throws -> OplogMessage
  ) throws {
    var lengths: [Fixed32: UInt64] = [:]
    for log in logs { lengths[log.key] = log.length }
    let known = lengths
    let input = OrderWalk.Input(logs.map(\.key), epochs) { key in
      AskedMessages(key: key, length: known[key] ?? 0, read: message)
    }
    try self.init(input, keptBytes: keptBytes)
  }

  package init(_ input: OrderWalk.Input, keptBytes: Int = .max) throws {
    var entries = OrderEntries(keptBytes: keptBytes)
    var decisions = OrderDecisions()
    walk = try OrderWalk(
      input, decided: { decisions.append($0, through: $1, $2) }, final: { entries.append($0, group: $1) })
    indexedCount = entries.count
    for node in walk.linearizer.tipNodes { entries.append(node, group: nil) }
    self.entries = entries
    self.decisions = decisions
    systemLength = input.start?.systemLength ?? 0
    indexers = input.epochs.last?.indexers ?? []
    gaps = walk.gaps
    let consensus = walk.linearizer.consensus
    let tails = consensus.indexerTails()
    let polled = tails + consensus.voted.filter { merge in !tails.contains { $0 === merge } }
    openPolls = polled.map { Poll($0, consensus) }
  }

  /// The current final length of a log; 0 when it was not needed.
  package func finalLength(of key: Fixed32) -> UInt64 { walk.lengths[key] ?? 0 }

  /// The position of a node; nil when it is not in this order.
  public func position(_ node: Checkout) -> Int? { entries.position(node) }

  /// Whether a node was final before this order starts.
  public func isBeforeStart(_ node: Checkout) -> Bool { node.length <= walk.initialLengths[node.key] ?? 0 }

  /// All writers with nodes in or before this order, or referenced by its nodes, and the indexers.
  public var writers: Set<Fixed32> { Set(entries.keys).union(indexers).union(walk.initialLengths.keys) }

  /// The graph node, as long as it is not final.
  func openNode(_ node: Checkout) -> Node? { linearizer.window(node.key)?.node(node.length) }
}

/// Messages that the caller's closure reads.
private struct AskedMessages: MessageSource {
  let key: Fixed32
  let length: UInt64
  let read: (Checkout) throws -> OplogMessage

  func message(_ length: UInt64) throws -> OplogMessage { try read(Checkout(key: key, length: length)) }
}
