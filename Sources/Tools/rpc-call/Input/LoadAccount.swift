import Basics
import JSON
import Tables

/// Counts the empty cells of a batch of puts whose fields cannot stay empty.
struct LoadAccount {
  /// For each field, how often it has had no value and will seem to have one.
  private var emptyCounts: [Int: Int] = [:]

  mutating func add(_ request: CallRequest, _ json: JSON, _ fields: [RequestField]) {
    guard request.changes.count == 1, request.changes[0].isPut else { return }
    for (place, field) in fields.enumerated() where field.standIn != nil && json[field.name]?.isNull == true {
      emptyCounts[place, default: 0] += 1
    }
  }

  func warnings(_ fields: [RequestField]) -> [String] {
    emptyCounts.sorted { $0.key < $1.key }.map { place, count in
      "the field \(fields[place].name) is empty in \(counted(count, "row")), so the value "
        + "\(fields[place].standIn ?? "") is stored instead; only an optional field, whose type ends in ?, can "
        + "stay empty"
    }
  }
}
