import Autobase
import ByteCoding
import Hypercore
import HypercoreCrypto
import Registry

/// Replays operations that a quorum has signed, and compares the result with the signed blocks. It writes nothing.
struct Replay {
  private let log: ComparingLog
  private let records: DatabaseView
  private let rule: DatabaseRule

  init(_ node: RegistryNode) throws {
    log = ComparingLog(try node.base.view(RegistryView.name))
    (records, rule) = (DatabaseView(log, initial: .registry), DatabaseRule(programs: node.application.programs))
  }

  /// The first log entry of a batch from which this node computes different blocks, if any. Pass the batches in their
  /// order.
  ///
  /// - Throws: ``CannotApply``, and errors of the view.
  func parting(in batch: AppliedBatch) throws -> Checkout? {
    (log.length, log.end) = (batch.viewStart, batch.viewEnd)
    for (length, value) in batch.values {
      let origin = DatabaseRule.Origin(Ticket(writer: batch.writer, length: length), isFirst: false)
      do { try rule.apply(value, from: origin, to: records, host: NoOpHost()) } catch is ComparingLog.Difference {
        return Checkout(key: batch.writer, length: length)
      }
    }
    return log.length == log.end ? nil : batch.values.last.map { Checkout(key: batch.writer, length: $0.length) }
  }
}

/// A prefix of a log. Appending stores nothing, and throws unless the blocks equal the next ones of the whole log.
private final class ComparingLog: AppendableLog {
  struct Difference: Error {}

  var (length, end): (UInt64, UInt64) = (0, 0)
  let fork: UInt64 = 0
  private let whole: any ReadableLog

  init(_ whole: any ReadableLog) { self.whole = whole }

  func block(at index: UInt64) throws -> [UInt8] { try whole.block(at: index) }

  func snapshot() -> any ReadableLog {
    let copy = ComparingLog(whole)
    copy.length = length
    return copy
  }

  func append(_ blocks: [[UInt8]]) throws -> UInt64 {
    for block in blocks {
      guard length < end, try whole.block(at: length) == block else { throw Difference() }
      length += 1
    }
    return length
  }

  func truncate(to length: UInt64) throws { throw Difference() }
}

/// A host that ignores membership changes, since they are not part of the view.
private struct NoOpHost: RegistryHost {
  func addIndexer(_ key: Fixed32) {}
  func addPlainWriter(_ key: Fixed32) {}
  func removeWriter(_ key: Fixed32) {}
  func isRemovable(_ key: Fixed32) -> Bool { true }
}
