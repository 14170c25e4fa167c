import ByteCoding
import Hyperbee
package import Hypercore

/// Finds the atomic batch of log entries that has made a block of a base's first view.
///
/// After each batch, the system view notes the length of the view, and the batch's last log entry as its newest head.
package struct BatchSearch {
  package struct Batch {
    package let blocks: Range<UInt64>
    package let lastEntry: Checkout
  }

  private let system: Hyperbee
  /// The first length of the system view that a compaction has kept.
  private let start: UInt64
  /// The length of the system view at which the last search ended. Changes are read one after the other.
  private(set) var place = UInt64.max

  package init(system: any ReadableLog, cut: Cut) { (self.system, start) = (Hyperbee(system), cut.state) }

  package init(_ base: Autobase) { (system, start) = (base.system.bee, base.system.view.cut.state) }

  /// Nil when that part of the system view is not stored.
  package mutating func batch(ofBlock index: UInt64) throws -> Batch? {
    let end = system.log.length
    func viewLength(at length: UInt64) throws -> UInt64 { try info(within: length).views.first?.length ?? 0 }
    func has(_ length: UInt64) throws -> Bool { try viewLength(at: length) > index }
    do {
      var (low, high, step) = (min(place, end), min(place, end), UInt64(1))
      while high < end, try !has(high) { (low, high, step) = (high, min(high + step, end), step * 2) }
      while low > start, try has(low) { (low, high, step) = (low - min(step, low - start), low, step * 2) }
      while high - low > 1 {
        let middle = low + (high - low) / 2
        if try has(middle) { high = middle } else { low = middle }
      }
      place = high
      let (before, after) = (try viewLength(at: low), try info(within: high))
      guard before <= index, let length = after.views.first?.length, index < length else { return nil }
      return after.heads.last.map { Batch(blocks: before..<length, lastEntry: $0) }
    } catch LogError.blockNotAvailable {
      // A node that has continued from a signed state fetches the earlier blocks later.
      place = end
      return nil
    }
  }

  /// The last one within the first blocks of the system view.
  private func info(within length: UInt64) throws -> SystemInfo {
    for end in stride(from: length, to: 1, by: -1) {
      if let info = try SystemView.info(at: end, system) { return info }
    }
    return SystemInfo()
  }
}

extension Autobase {
  /// The value of a batch that has only one log entry.
  package func onlyValue(of batch: BatchSearch.Batch) throws -> [UInt8]? {
    let entry = batch.lastEntry
    guard try storage.isStored(entry.key) else { return nil }
    let messages = try messages(of: entry.key)
    // A compaction may have deleted the entry before, but cuts only between batches.
    if entry.length > 1, (try? messages.message(entry.length - 1).batch) ?? 1 > 1 { return nil }
    return try messages.message(entry.length).value
  }
}
