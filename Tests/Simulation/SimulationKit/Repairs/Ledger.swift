import ByteCoding
import Conflicts
import JSON
import Registry

/// What the callers of a ``RepairWorld`` have written, and the rules for what becomes of that. It knows nothing of the planner.
///
/// Each sum adds another power of 4, so a digit of a total tells how often that sum was counted. Each text has another value.
struct Ledger {
  struct Sum: Hashable {
    let row: Int64
    let digit: Int64

    var amount: Int64 { 1 << (2 * digit) }
    func count(in record: JSON?) -> Int64 { (record?["total"]?.integer ?? 0) / amount % 4 }
  }

  static let rows: ClosedRange<Int64> = 1...4
  static let textFields = ["label", "note"]
  /// A record's numbers are exact up to 2^53.
  private static let digitCount: Int64 = 25

  /// The log entries of the writes whose callers have not waited for the outcome.
  var accepted: Set<JSON> = []
  /// The sums that nodes have stored.
  private(set) var sums: [Sum: Ticket] = [:]
  /// The sums that the operator has given up, by dismissing a conflict that showed them.
  private var dismissed: Set<Sum> = []
  private var usedDigits: [Int64: Int64] = [:]
  /// For each text, its log entry, and how much of each log its node had applied.
  private var texts: [JSON: (entry: Ticket, seen: [Fixed32: UInt64])] = [:]

  mutating func nextSum(in row: Int64) -> Sum? {
    guard case let digit = usedDigits[row] ?? 0, digit < Self.digitCount else { return nil }
    usedDigits[row] = digit + 1
    return Sum(row: row, digit: digit)
  }

  mutating func stored(_ sum: Sum, as entry: Ticket) { sums[sum] = entry }
  mutating func stored(_ text: JSON, as entry: Ticket, seeing seen: [Fixed32: UInt64]) { texts[text] = (entry, seen) }

  mutating func dismiss(_ conflict: JSON, rows: [Int64: JSON]) {
    dismissed.formUnion(sums.keys.filter { $0.count(in: rows[$0.row]) == 0 && shows(conflict, $0) })
  }

  private func shows(_ conflict: JSON, _ sum: Sum) -> Bool {
    guard conflict["kind"] == "replaced" else { return conflict["lost"]?["ticket"] == sums[sum]?.json }
    return conflict["key"]?["id"]?.integer == sum.row && sum.count(in: conflict["lost"]?["value"]) > 0
  }

  func checkNoSumTwice(in rows: [Int64: JSON]) throws {
    if let sum = sums.keys.first(where: { $0.count(in: rows[$0.row]) > 1 }) {
      throw Violation("\(sum) is counted twice")
    }
  }

  /// - Parameter refused: the sums whose writes the order has refused, and that the operator has not named.
  func checkRepair(from before: [Int64: JSON], to after: [Int64: JSON], refused: [Sum]) throws {
    try checkNoSumTwice(in: after)
    for sum in sums.keys where sum.count(in: after[sum.row]) < sum.count(in: before[sum.row]) {
      throw Violation("a repair has erased \(sum)")
    }
    for sum in refused where sum.count(in: after[sum.row]) > sum.count(in: before[sum.row]) {
      throw Violation("a repair has carried out the refused \(sum)")
    }
    for row in Self.rows {
      for field in Self.textFields {
        guard let old = before[row]?[field], let erased = texts[old], case let new = after[row]?[field] ?? .null,
          new != old
        else { continue }
        guard let restored = texts[new]?.entry, erased.seen[restored.writer] ?? 0 < restored.length else {
          throw Violation("a repair has replaced \(old) with the older \(new)")
        }
      }
    }
  }

  func checkStates(of conflicts: [JSON]) throws {
    for conflict in conflicts where conflict["state"] == "closed" {
      guard ["lost", "winner"].contains(where: { conflict[$0]?["ticket"].map(accepted.contains) == true }) else {
        continue
      }
      throw Violation("a conflict with an accepted write is closed: \(conflict)")
    }
  }

  func checkNoSumLost(in rows: [Int64: JSON], open: [JSON]) throws {
    for sum in Set(sums.keys).subtracting(dismissed) where sum.count(in: rows[sum.row]) == 0 {
      guard open.contains(where: { shows($0, sum) }) else { throw Violation("\(sum) is lost without an open conflict") }
    }
  }
}
