package import ByteCoding
import Hypercore

package protocol MessageSource {
  var length: UInt64 { get }
  /// The message at a length, counted from 1.
  ///
  /// - Throws: `DecodingError` when the block is not a message, `LogError.blockNotAvailable` when it is not stored.
  func message(_ length: UInt64) throws -> OplogMessage
}

/// Adds one writer's log to the graph, one atomic batch at a time (docs/reference/formats/autobase.md §3.2).
package final class WriterReader {
  package let key: Fixed32
  package let source: any MessageSource
  package let window: WriterWindow
  /// The messages of the next batch that were already read.
  private var pending: [OplogMessage] = []
  /// Whether an invalid block ended the log. Nothing after that block is read.
  package private(set) var isFrozen = false
  /// Why the freezing block cannot be decoded; nil when it is a message that does not fit its predecessor.
  package private(set) var freezingError: DecodingError?
  /// Another writer's node that the next batch references and that is not in the graph.
  package private(set) var missing: Checkout?
  /// The length at which reading stopped because the block is not stored.
  private(set) var unstored: UInt64?
  /// An unstored block to which the newest one points.
  package var missingBlock: UInt64?
  /// Whether that block has arrived since.
  package var hasMissingBlock: Bool { missingBlock.map { (try? source.message($0 + 1)) != nil } ?? false }
  package let start: UInt64
  /// During loading: the readers of other writers that wait for nodes of this one.
  var waiters: [WriterReader] = []
  /// The length up to which nodes that were read refer to this log.
  package internal(set) var neededLength: UInt64 = 0
  /// The length of the log according to other peers or writers.
  package var announcedLength: UInt64 = 0

  package init(key: Fixed32, source: any MessageSource, window: WriterWindow) {
    self.key = key
    self.source = source
    self.window = window
    start = window.offset
  }

  /// Whether the whole log is in the graph.
  package var isIdle: Bool { window.length >= source.length }

  package func isWanted(_ intake: Intake) -> Bool {
    intake.followed?.contains(key) ?? true && window.cost < intake.limits[key] ?? .max || window.length < neededLength
  }

  package enum Outcome {
    /// This many nodes were added.
    case added(Int)
    /// The next batch references another writer's node that is not in the graph yet.
    case waits(for: Checkout, of: WriterReader)
    /// The log has no further valid, stored batch.
    case exhausted
  }

  /// Adds the next batch, if it is complete and all nodes that it references are in the graph.
  package func loadBatch(into linearizer: Linearizer, open: (Fixed32) throws -> WriterReader) throws -> Outcome {
    missing = nil
    unstored = nil
    guard try readBatch() else { return .exhausted }
    for message in pending {
      for head in message.heads where head.key != key {
        let other = try open(head.key)
        if other.window.length < head.length {
          missing = head
          return .waits(for: head, of: other)
        }
      }
    }
    for message in pending {
      linearizer.add(
        to: window, batch: message.batch, value: message.value, heads: message.heads,
        isOptimistic: message.optimistic ?? false)
    }
    defer { pending.removeAll(keepingCapacity: pending.count < 64) }
    return .added(pending.count)
  }

  /// Finds out what blocks the next node without adding it. A base that only follows the order of another process needs
  /// this to report problems.
  ///
  /// - Parameter isHere: whether another writer's node is stored.
  package func lookAhead(isHere: (Checkout) throws -> Bool) rethrows -> (isFrozen: Bool, missing: Checkout?) {
    guard !isFrozen, missing == nil, pending.isEmpty, !isIdle else { return (isFrozen, missing) }
    let length = window.length + 1
    let message: OplogMessage
    do { message = try source.message(length) } catch {
      return (error is DecodingError || error is EncryptionError, nil)
    }
    guard isInSequence(message, length) else { return (true, nil) }
    return (false, try message.heads.first { try $0.key != key && !isHere($0) })
  }

  /// Reads messages up to the end of the next batch; false when the batch is incomplete.
  private func readBatch() throws -> Bool {
    while pending.last?.batch != 1 {
      let length = window.length + UInt64(pending.count) + 1
      guard !isFrozen, length <= source.length else { return false }
      do {
        let message = try source.message(length)
        guard isInSequence(message, length) else {
          isFrozen = true
          return false
        }
        pending.append(message)
      } catch let error as DecodingError {
        isFrozen = true
        freezingError = error
        return false
      } catch is EncryptionError {
        isFrozen = true
        return false
      } catch LogError.blockNotAvailable {
        unstored = length
        return false
      }
    }
    return true
  }

  private func isInSequence(_ message: OplogMessage, _ length: UInt64) -> Bool {
    guard message.batch > 0, !message.heads.contains(where: { $0.key == key && $0.length >= length }) else {
      return false
    }
    guard let previous = pending.last else { return true }
    return previous.batch == message.batch + 1
  }
}
