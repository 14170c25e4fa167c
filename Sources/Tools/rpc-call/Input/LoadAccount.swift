import Basics
import ByteCoding
import JSON
import Tables

/// Counts the cells and rows of a batch of puts that are not in the database afterwards as they were given.
struct LoadAccount {
  /// For each field, how often it has had no value and will seem to have one.
  private var emptyCounts: [Int: Int] = [:]
  /// The hashes of the keys so far.
  private var keys: Set<Int> = []
  private var repeats: (count: Int, firstLine: UInt64)?
  private var hasUnchecked = false
  private(set) var hasPuts = false

  /// A pipe can go on for ever.
  private static let maximumKeyCount = 4_000_000

  mutating func add(_ request: CallRequest, _ json: JSON, _ fields: [RequestField]) {
    guard request.changes.count == 1, let change = request.changes.first, change.isPut else { return }
    hasPuts = true
    for (place, field) in fields.enumerated() where field.standIn != nil && json[field.name]?.isNull == true {
      emptyCounts[place, default: 0] += 1
    }
    guard change.isRepeatable else { return }
    let hash = change.target.hashValue
    if keys.contains(hash) {
      repeats = ((repeats?.count ?? 0) + 1, repeats?.firstLine ?? request.line)
    } else if keys.count < Self.maximumKeyCount {
      keys.insert(hash)
    } else {
      hasUnchecked = true
    }
  }

  func warnings(_ fields: [RequestField]) -> [String] {
    var found = emptyCounts.sorted { $0.key < $1.key }.map { place, count in
      "the field \(fields[place].name) is empty in \(counted(count, "row")), so the value "
        + "\(fields[place].standIn ?? "") is stored instead; only an optional field, whose type ends in ?, can "
        + "stay empty"
    }
    if let (count, line) = repeats {
      found.append(
        "\(counted(count, "row replaces", "rows replace")) an earlier row that has "
          + "the same key; the first such duplicate is in line \(line)")
    }
    return found
      + (hasUnchecked
        ? [
          "some duplicate keys may not be reported: rows were compared only with "
            + "the first \(Self.maximumKeyCount) distinct keys"
        ] : [])
  }
}
