import AutobaseOrder
import ByteCoding
import Hyperbee
import Hypercore

/// Reads the system view beside the order of a base, and tells what the engine has done with each atomic batch.
package struct AppliedSteps {
  package enum Step {
    /// Its writer was no member.
    case skipped
    /// It has made these blocks of the first user view.
    case applied(Range<UInt64>)
  }

  private let system: Hyperbee
  private var length: UInt64
  private var viewLength: UInt64
  private var isMember: [Fixed32: Bool] = [:]

  /// - Parameter length: that of the system view where the order begins.
  package init(_ base: Autobase, from length: UInt64) throws {
    (system, self.length) = (base.system.bee, length)
    viewLength = try base.system.info(at: length).views.first?.length ?? 0
    if length == 0 { isMember[base.key] = true }
  }

  /// For the log entries that the view of a start includes.
  package init(_ start: SignedStart) {
    (system, length) = (Hyperbee(start.applied.system), start.ordered.system.length)
    viewLength = start.ordered.info.views.first?.length ?? 0
  }

  /// Takes the last node of the next batch. Nil if the engine has not come so far, or had another order.
  package mutating func next(_ node: Checkout) throws -> Step? {
    let counts = try isMember[node.key] ?? (SystemView.member(node.key, at: length, system)?.isRemoved == false)
    var changed: [Fixed32: Bool] = [:]
    for sequence in stride(from: max(length, 1), to: system.log.length, by: 1) {
      let entry = try system.get(sequence: sequence)
      if let key = Fixed32(entry.key.dropFirst(2)) {
        changed[key] = try !Member(decoding: entry.value ?? []).isRemoved
        continue
      }
      let info = try SystemInfo(decoding: entry.value ?? [])
      // A removed writer leaves a state only while it still has its vote.
      guard info.heads.last == node, case let end = info.views.first?.length ?? 0, end >= viewLength else { break }
      isMember.merge(changed) { $1 }
      defer { (length, viewLength) = (sequence + 1, end) }
      return counts ? .applied(viewLength..<end) : .skipped
    }
    return counts ? nil : .skipped
  }
}
