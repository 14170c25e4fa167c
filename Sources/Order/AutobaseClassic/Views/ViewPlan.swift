import ByteCoding

/// Plans an update: which blocks are kept or come from an output, and which entries are applied after them.
///
/// The plan follows the causal stream from the newest entry. It stops at the first entry at whose position the view, or
/// one of the outputs, has the end of an apply call (the same prefix clock). Everything before this position is the
/// same in the old and the new order. So as few entries as possible are applied again, and of several outputs the one
/// that saves most work is used.
struct ViewPlan {
  /// The source of the blocks that are kept.
  enum Ground {
    case nothing
    /// Blocks of the previous view.
    case view
    /// Blocks of an output.
    case output(OutputLog)
  }

  /// The source of the blocks that are kept.
  private(set) var ground = Ground.nothing
  /// The end of the blocks that are kept.
  private(set) var mark = ViewMark(clock: CausalClock(), operations: 0, length: 0)
  /// The entries to apply, newest first.
  var pending: [CausalNode] = []
  /// Outputs that could not be read, with their errors.
  private(set) var unreadable: [UnreadableOutput] = []

  /// Follows `stream` until it reaches a position that the view or an output contains.
  ///
  /// - Parameters:
  ///   - view: the previous view; nil when its blocks must not be used.
  ///   - outputs: in order of preference. All of them are preferred to the view.
  ///   - mustRead: whether an unreadable output is an error. If not, it is ignored.
  init(stream: inout CausalStream, view: ViewState?, outputs: [OutputLog], mustRead: Bool) throws {
    var candidates = outputs.map { (ground: Ground.output($0), search: MarkSearch($0), key: Optional($0.key)) }
    if let view { candidates.append((.view, MarkSearch(view), view.trunk?.key)) }

    while let node = try stream.next() {
      // All entries of a batch have the same position in the order, so search only once, at the newest one.
      var index = node.node.batch.isLast ? 0 : candidates.count
      while index < candidates.count {
        do {
          let found = try candidates[index].search.length(after: node.clock, operations: node.operations)
          if let found {
            ground = candidates[index].ground
            mark = ViewMark(clock: node.clock, operations: node.operations, length: found)
            return
          }
          index += 1
        } catch {
          guard !mustRead else { throw error }
          if let key = candidates.remove(at: index).key { unreadable.append(UnreadableOutput(key: key, error: error)) }
        }
      }
      pending.append(node)
    }
  }
}
