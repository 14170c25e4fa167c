import Autobase
import Conflicts
import GraphDrawing
import ToolKit

/// The brief form of a list of log entries, with a line for each.
///
/// ```text
/// PLACE  ENTRY  STATE    OPERATION
///   314  a:307  indexed  put-entry 302ai/MiniMax-M1 type=text description="Mini…
///   315  b:6    tip      vote
/// ```
struct EntryList {
  private var table = Table(layout: [
    Table.Column("PLACE", .right), Table.Column("ENTRY"), Table.Column("STATE"),
    Table.Column("OPERATION", isCut: true),
  ])
  private let output = Output.standard()

  /// Makes the columns wide enough for rows that come later, so that the columns stay in their places.
  mutating func reserve(place: UInt64, entries: [String]) {
    table.widen(0, toFit: "\(place)")
    for entry in entries { table.widen(1, toFit: String(repeating: " ", count: BriefText.width(entry))) }
    table.widen(2, toFit: "indexed")
  }

  /// Adds a log entry. An outcome other than `applied` precedes the text, where no cut can hide it.
  mutating func add(_ entry: String, at place: UInt64, isIndexed: Bool, _ text: String, _ outcome: WriteOutcome?) throws
  {
    var operation = Table.Cell(text)
    if let remark = outcome?.remark { operation = Table.Cell("(\(remark)) \(text)", tone: .warning) }
    table.add(cells: ["\(place)", Table.Cell(entry), isIndexed ? "indexed" : "tip", operation])
    try table.writeIfLarge(to: output)
  }

  /// Says that the rows from a place on are void, and are listed again.
  mutating func addTruncation(at place: UInt64) {
    table.add(cells: ["\(place)", "", "", Table.Cell("(the order changes from here on)", tone: .warning)])
  }

  /// Writes the rows that were added since the last call.
  mutating func flush() throws {
    try table.writePart(to: output)
    try output.flush()
  }
}

extension WriteOutcome {
  /// The few words that a list has for the outcome; nil for a write that was applied.
  fileprivate var remark: String? {
    switch kind {
    case .applied: nil
    case .unknown: "outcome unknown"
    case .mixed: reason
    case .refused, .repeated, .ignored: kind.rawValue
    }
  }
}
