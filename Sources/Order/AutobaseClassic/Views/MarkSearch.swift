import Hypercore

/// Finds the positions in a view or output at which given prefixes of the order had been applied. The prefixes must be
/// passed from newer to older.
///
/// The number of operations that a block's prefix clock covers grows along the log, so only one block can match: the
/// newest one with at most the given number of operations. It is found in doubling steps and then by bisection,
/// starting from the last result. An invalid log leads to a wrong answer, but never to an endless search.
struct MarkSearch {
  private let node: (UInt64) throws -> OutputNode
  /// The remaining marks without blocks, oldest first.
  private var quietMarks: ArraySlice<ViewMark>
  /// The newest block with at most the number of operations of the last search.
  private var candidate: (index: UInt64, node: OutputNode)?
  /// This block and all later ones have more operations.
  private var end: UInt64

  init(_ view: ViewState) {
    node = { try view.node(at: $0) }
    quietMarks = view.quietMarks[...]
    end = view.length
  }

  init(_ output: OutputLog) {
    node = { try output.node(at: $0) }
    quietMarks = []
    end = output.log.length
  }

  /// The length of the log after the apply call with exactly this prefix clock; nil when there is none.
  ///
  /// - Parameter operations: the operations of `clock`, at most as many as in the previous call.
  mutating func length(after clock: CausalClock, operations: UInt64) throws -> UInt64? {
    while let last = quietMarks.last, last.operations >= operations {
      if last.operations == operations && last.clock == clock { return last.length }
      quietMarks.removeLast()
    }
    if (candidate?.node.operations ?? .max) > operations { try move(to: operations) }
    guard let candidate, candidate.node.operations == operations, candidate.node.batch.isLast,
      candidate.node.clock == clock
    else { return nil }
    return candidate.index + 1
  }

  private mutating func move(to operations: UInt64) throws {
    candidate = nil
    var step: UInt64 = 1
    while end > 0 {
      let index = end - min(step, end)
      let probe = try node(index)
      if probe.operations <= operations {
        candidate = (index, probe)
        break
      }
      end = index
      step *= 2
    }
    while let low = candidate, end - low.index > 1 {
      let index = low.index + (end - low.index) / 2
      let probe = try node(index)
      if probe.operations <= operations { candidate = (index, probe) } else { end = index }
    }
  }
}
