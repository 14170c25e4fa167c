import ToolKit

/// The rows of names and values in `status`. Both forms take them from one list, so that the brief form loses no
/// warning or remedy: it leaves out only the rows that are added as details.
struct StatusRows {
  enum Kind {
    /// Only the full form has the row. The brief form says the same in another way, or does without.
    case detail
    /// What the database holds.
    case content
    case fact
    /// Something is pending or possible, and nothing is wrong.
    case notice
    /// Something deserves attention, but does not fail `status --check`.
    case warning
    /// Something fails `status --check`.
    case problem
  }

  struct Row {
    var label: String
    var text: String
    var kind: Kind
  }

  private(set) var all: [Row] = []

  mutating func add(_ label: String, _ text: String, as kind: Kind = .fact) {
    all.append(Row(label: label, text: text, kind: kind))
  }

  subscript(kind: Kind) -> [Row] { all.filter { $0.kind == kind } }
}
