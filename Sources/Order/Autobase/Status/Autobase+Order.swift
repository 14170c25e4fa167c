import AutobaseOrder
public import ByteCoding
import Hypercore

extension Autobase {
  /// The order of all nodes of the base. It starts at the beginning of the logs or, if their beginning is not
  /// stored, at the oldest final state after which everything is stored: see ``OrderHistory/systemLength``.
  ///
  /// - Parameter keptBytes: number of bytes to keep of each value.
  /// - Throws: `LogError.blockNotAvailable` if data is missing even for the newest final state.
  public func orderHistory(keptBytes: Int = .max) throws -> OrderHistory {
    try OrderHistory(wholeOrder(), keptBytes: keptBytes)
  }

  /// The places of ``orderHistory(keptBytes:)`` alone, in a fraction of its memory.
  package func orderOutline() throws -> OrderOutline { try OrderOutline(wholeOrder()) }

  /// The places of these writers' nodes after an earlier final state, one that ``indexedLength`` has had.
  package func orderOutline(of writers: [Fixed32], after length: UInt64) throws -> OrderOutline {
    let start = try graphStart(at: length, system.info(at: length))
    return try OrderOutline(order(of: writers, from: start, indexerEpochs(from: length)))
  }

  /// The value of one node; nil in an ack.
  package func value(of node: Checkout) throws -> [UInt8]? { try messages(of: node.key).message(node.length).value }

  /// How many nodes of each log are final.
  package func indexedLengths() throws -> [Fixed32: UInt64] {
    Dictionary(uniqueKeysWithValues: try system.allMembers(at: indexedLength).map { ($0.key, $0.member.length) })
  }

  private func wholeOrder() throws -> OrderWalk.Input {
    let writers = try writers()
    let (start, epochs) = try OrderStart(self, writers, end: indexedLength).find(in: self)
    return try order(of: writers, from: start, epochs)
  }

  private func order(of writers: [Fixed32], from start: GraphStart, _ epochs: [IndexerEpoch]) throws -> OrderWalk.Input
  {
    // Without a stored record, the final part of a log is unknown. That does not matter for a log without blocks.
    let stored = try writers.filter { try start.lengths[$0] != nil || messages(of: $0).length > 0 }
    return OrderWalk.Input(
      stored, epochs, from: start, length: { try self.system.member($0, at: start.systemLength)?.length ?? 0 },
      source: { try self.messages(of: $0) })
  }

  /// The bootstrap writer, and all current and former members. After a fast-forward, part of their list may be
  /// missing; then only the known ones.
  public func writers() throws -> [Fixed32] {
    var known: [Fixed32]
    do { known = try system.allMembers().map(\.key) } catch LogError.blockNotAvailable {
      let told = info.indexers.map(\.key) + info.pendingIndexers + info.heads.map(\.key)
      known = readers.keys + tip.all.map(\.key) + told
    }
    var seen: Set<Fixed32> = []
    return ([key] + known).filter { seen.insert($0).inserted }
  }
}
