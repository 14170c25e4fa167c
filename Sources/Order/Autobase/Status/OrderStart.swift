import AutobaseOrder
import ByteCoding
import Hyperbee
import Hypercore

/// Finds where the order of a base can begin: after the oldest final state from which all blocks are stored that
/// are needed to repeat the final order.
///
/// If everything is stored, that is the beginning of the base. After a fast-forward, only some final states are
/// suitable: nodes become final in groups, and the order cannot begin within a group. Indexers sign only states
/// between groups, so the system lengths that they have signed are suitable, including the one that the
/// fast-forward led to. So is the newest final state, from which the engine itself starts.
struct OrderStart {
  let system: Hyperbee
  /// The newest final state.
  let end: UInt64
  let endInfo: SystemInfo
  private let messages: (Fixed32) throws -> any MessageSource
  /// For logs whose beginning is missing: the length from which on all final blocks are stored.
  private var firstLengths: [Fixed32: UInt64] = [:]

  /// - Parameters:
  ///   - writers: all writers that may have nodes.
  ///   - firstStored: where the run of a writer's stored blocks begins that ends at a length.
  init(
    _ system: Hyperbee, end: UInt64, _ endInfo: SystemInfo, _ writers: [Fixed32],
    messages: @escaping (Fixed32) throws -> any MessageSource, firstStored: (Fixed32, UInt64) throws -> UInt64
  ) throws {
    (self.system, self.end, self.endInfo, self.messages) = (system, end, endInfo, messages)
    for writer in writers {
      guard let final = try length(writer, at: end), case let first = try firstStored(writer, final), first > 0 else {
        continue
      }
      firstLengths[writer] = first
    }
  }

  init(_ base: Autobase, _ writers: [Fixed32], end: UInt64) throws {
    try self.init(
      base.system.bee, end: end, base.system.info(at: end), writers, messages: base.messages,
      firstStored: { try base.messages(of: $0).log.firstStored(below: $1) })
  }

  var areLogsWhole: Bool { firstLengths.isEmpty }

  /// Returns that state of the base, and the sets of indexers from there on.
  func find(in base: Autobase) throws -> (start: GraphStart, epochs: [IndexerEpoch]) {
    try find { length in
      let info = length == end ? endInfo : try base.system.info(at: length)
      return (try base.graphStart(at: length, info), try base.indexerEpochs(from: length))
    }
  }

  /// Returns what `begin` makes of the oldest suitable state.
  ///
  /// - Parameter begin: gets the length of the system view, and throws `LogError.blockNotAvailable` if it lacks a block of that view.
  func find<Start>(_ begin: (UInt64) throws -> Start) throws -> Start {
    var lowest: UInt64 = 0
    while true {
      let length = try lowest == 0 && areLogsWhole ? 0 : signedLength { length, _ in length >= lowest } ?? end
      do {
        return try begin(length)
      } catch LogError.blockNotAvailable(let index, _) where length < end {
        // The info of a state is in the last block before its length.
        lowest = max(index + 2, length + 1)
      }
    }
  }

  /// The smallest length of the system view that an indexer has signed, and after which all logs are stored.
  ///
  /// - Parameter fits: a further condition, which holds from some state on.
  func signedLength(where fits: (UInt64, SystemInfo) -> Bool) throws -> UInt64? {
    try endInfo.indexers.compactMap { indexer in
      try signedLength(by: indexer) { length in try storedInfo(at: length).map { fits(length, $0) } ?? false }
    }.min()
  }

  /// The first length that satisfies `fits` among those that an indexer has signed. They increase along its log.
  private func signedLength(by indexer: Checkout, _ fits: (UInt64) throws -> Bool) throws -> UInt64? {
    let log = try messages(indexer.key)
    var low = (firstLengths[indexer.key] ?? 0) + 1
    var high = indexer.length + 1
    while low < high {
      let middle = low + (high - low) / 2
      let isEnough = try signedLength(in: log, at: middle).map(fits) ?? false
      if isEnough { high = middle } else { low = middle + 1 }
    }
    // Nodes in the tip may still carry signatures of final states.
    while low <= log.length {
      guard let signed = try signedLength(in: log, at: low), signed <= end else { return nil }
      if try fits(signed) { return signed }
      low += 1
    }
    return nil
  }

  /// The system length that a writer had signed when it wrote a node; nil if it is not known here.
  private func signedLength(in log: any MessageSource, at length: UInt64) throws -> UInt64? {
    do {
      guard let mark = try log.message(length).checkpoint?.system else { return nil }
      if let here = mark.checkpoint { return here.length }
      guard mark.pointer > 0, mark.pointer < length else { return nil }
      return try log.message(length - mark.pointer).checkpoint?.system?.checkpoint?.length
    } catch is DecodingError {
      return nil
    } catch LogError.blockNotAvailable {
      return nil
    }
  }

  /// Nil unless the state is known here, and the logs hold everything final after it.
  private func storedInfo(at length: UInt64) throws -> SystemInfo? {
    do {
      guard length > 0, length <= end, let info = try SystemView.info(at: length, system) else { return nil }
      _ = try GraphStart(system, at: length, info)
      return try firstLengths.allSatisfy { try self.length($0.key, at: length) ?? 0 >= $0.value } ? info : nil
    } catch LogError.blockNotAvailable {
      return nil
    }
  }

  /// Length of a log's final part in a state; nil if the record with that length is not stored.
  private func length(_ writer: Fixed32, at length: UInt64) throws -> UInt64? {
    do { return try SystemView.member(writer, at: length, system)?.length ?? 0 } catch LogError.blockNotAvailable {
      return nil
    }
  }
}
