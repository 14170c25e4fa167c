import Database
import Hyperbee

/// Tells whether the view notes a refusal for any log entry of a step.
///
/// Refusals are rare, and a lookup for each entry would be most of the work on plain puts. So the filter first asks once
/// whether the view has gained any refusal from a step on. If it has not, that answer serves all later steps.
struct RefusalFilter {
  /// An answer about the blocks of one state of a view.
  private struct Survey {
    weak var view: DatabaseView?
    let blocks: Range<UInt64>
    let mayHaveRefusals: Bool
  }

  private var survey: Survey?

  mutating func hasRefusal(in step: OrderStep, of view: DatabaseView) throws -> Bool {
    guard step.hasValues, mayHaveRefusals(from: step.blocks.lowerBound, in: view) else { return false }
    return try step.applied.contains { try view.refusal(of: Ticket($0), appliedAt: step.blocks.upperBound) != nil }
  }

  private mutating func mayHaveRefusals(from start: UInt64, in view: DatabaseView) -> Bool {
    let end = view.bee.version
    guard start <= end else { return true }
    if let survey, survey.view === view, survey.blocks.lowerBound <= start, survey.blocks.upperBound == end {
      return survey.mayHaveRefusals
    }
    // The earlier state may be compacted or not fetched. The lookups do not need that state, and throw if they fail, too.
    let hasRefusals = try? view.hasRefusals(since: start)
    survey = Survey(view: view, blocks: start..<end, mayHaveRefusals: hasRefusals ?? true)
    return hasRefusals ?? true
  }
}
