import AutobaseOrder
import ByteCoding
import Hypercore

/// Finds where the order of a base can begin: after the oldest final state from which all blocks are stored that
/// are needed to repeat the final order.
///
/// If everything is stored, that is the beginning of the base. After a fast-forward, only some final states are
/// suitable: nodes become final in groups, and the order cannot begin within a group. Indexers sign only states
/// between groups, so the system lengths that they have signed are suitable, including the one that the
/// fast-forward led to. So is the newest final state, from which the engine itself starts.
struct OrderStart {
  private let base: Autobase
  /// For logs whose beginning is missing: the length from which on all final blocks are stored.
  private var firstLengths: [(key: Fixed32, length: UInt64)] = []

  /// - Parameter writers: all writers that may have nodes.
  init(_ base: Autobase, _ writers: [Fixed32]) throws {
    self.base = base
    for writer in writers {
      guard let final = try length(writer, at: base.indexedLength) else { continue }
      let first = try base.messages(of: writer).log.firstStored(below: final)
      if first > 0 { firstLengths.append((writer, first)) }
    }
  }

  /// Returns that state, and the sets of indexers from there on.
  func find() throws -> (start: GraphStart, epochs: [IndexerEpoch]) {
    var lowest: UInt64 = 0
    while true {
      let isWhole = lowest == 0 && firstLengths.isEmpty
      let length = try isWhole ? 0 : signedLength(atLeast: lowest) ?? base.indexedLength
      do {
        let info = length == base.indexedLength ? base.indexedInfo : try base.system.info(at: length)
        return (try base.graphStart(at: length, info), try base.indexerEpochs(from: length))
      } catch LogError.blockNotAvailable(let index, _) where length < base.indexedLength {
        // The info of a state is in the last block before its length.
        lowest = max(index + 2, length + 1)
      }
    }
  }

  /// The smallest length of the system view, from `lowest` on, that an indexer has signed and after which all logs
  /// are stored.
  private func signedLength(atLeast lowest: UInt64) throws -> UInt64? {
    var least: UInt64?
    for indexer in base.indexedInfo.indexers {
      let messages = try base.messages(of: indexer.key)
      let found = try signedLength(in: messages, upTo: indexer.length) { try $0 >= lowest && isStored(behind: $0) }
      if let found { least = min(found, least ?? found) }
    }
    return least
  }

  /// The first length that satisfies `fits` among those that an indexer has signed. They increase along its log.
  private func signedLength(
    in log: LoggedMessages, upTo end: UInt64, _ fits: (UInt64) throws -> Bool
  ) throws -> UInt64? {
    var low = (firstLengths.first { $0.key == log.log.key }?.length ?? 0) + 1
    var high = end + 1
    while low < high {
      let middle = low + (high - low) / 2
      let isEnough = try signedLength(in: log, at: middle).map(fits) ?? false
      if isEnough { high = middle } else { low = middle + 1 }
    }
    // Nodes in the tip may still carry signatures of final states.
    while low <= log.length {
      guard let signed = try signedLength(in: log, at: low), signed <= base.indexedLength else { return nil }
      if try fits(signed) { return signed }
      low += 1
    }
    return nil
  }

  /// The system length that a writer had signed when it wrote a node; nil if it is not known here.
  private func signedLength(in log: LoggedMessages, at length: UInt64) throws -> UInt64? {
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

  /// Whether a state is known here, and the logs hold everything final after it.
  private func isStored(behind length: UInt64) throws -> Bool {
    guard length > 0, length <= base.indexedLength else { return false }
    do {
      guard let info = try SystemView.info(at: length, base.system.bee) else { return false }
      _ = try base.graphStart(at: length, info)
    } catch LogError.blockNotAvailable {
      return false
    }
    return try firstLengths.allSatisfy { try self.length($0.key, at: length) ?? 0 >= $0.length }
  }

  /// Length of a log's final part in a state; nil if the record with that length is not stored.
  private func length(_ writer: Fixed32, at length: UInt64) throws -> UInt64? {
    do { return try base.system.member(writer, at: length)?.length ?? 0 } catch LogError.blockNotAvailable {
      return nil
    }
  }
}
