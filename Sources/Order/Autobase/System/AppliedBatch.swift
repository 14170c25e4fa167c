import AutobaseOrder
package import ByteCoding
import Hypercore

/// One atomic batch as the system view has recorded it, so that it can be named, or applied again for a check.
package struct AppliedBatch {
  package let writer: Fixed32
  /// The values that `apply` got, each with the length of its node; empty while nodes are missing.
  package private(set) var values: [(length: UInt64, value: [UInt8])] = []
  /// The lengths of its nodes that are not stored.
  package private(set) var missing: [UInt64] = []
  /// The length of the first user view before and after it.
  package let (viewStart, viewEnd): (UInt64, UInt64)
  /// The length of the system view after it.
  package let systemLength: UInt64

  fileprivate typealias State = (length: UInt64, info: SystemInfo)

  fileprivate init?(from before: State, to after: State, _ base: Autobase) throws {
    guard let head = after.info.heads.last(where: { !before.info.heads.contains($0) }) else { return nil }
    (writer, systemLength) = (head.key, after.length)
    (viewStart, viewEnd) = (before.info.views.first?.length ?? 0, after.info.views.first?.length ?? 0)
    guard let member = try base.system.member(writer, at: before.length), !member.isRemoved else { return }
    let log = try base.storage.isStored(writer) ? base.messages(of: writer) : nil
    for length in stride(from: head.length, to: member.length, by: -1) {
      guard let log, length <= log.length, let message = try? log.message(length) else {
        missing.append(length)
        continue
      }
      // What a writer appended while it was removed lies in between, too.
      guard message.batch == head.length - length + 1 else { break }
      if let value = message.value { values.append((length, value)) }
    }
    values = missing.isEmpty ? values.reversed() : []
  }
}

extension Autobase {
  /// The first batches that lie between two lengths of the system view, in their order.
  ///
  /// - Throws: `LogError.blockNotAvailable` for a block of the system view.
  package func appliedBatches(in range: Range<UInt64>, limit: Int) throws -> [AppliedBatch] {
    var (batches, before) = ([AppliedBatch](), AppliedBatch.State?.none)
    // The first block is the header.
    for length in stride(from: max(range.lowerBound, 2), through: min(range.upperBound, system.length), by: 1) {
      guard batches.count < limit else { break }
      guard let info = try SystemView.info(at: length, system.bee) else { continue }
      if let before, let batch = try AppliedBatch(from: before, to: (length, info), self) { batches.append(batch) }
      before = (length, info)
    }
    return batches
  }
}
