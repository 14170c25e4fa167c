import HypercoreCrypto

/// Runs the same program twice and compares the answers. Returns those of the first run.
///
/// The second run gets the same nodes in other portions, which end at other nodes and have other numbers. The portions
/// are checked in three ways, in turn:
///
/// | way | finds answers that depend on |
/// |---|---|
/// | the second run answers, then again as after a reorder | state that it should discard, batch numbers, finality |
/// | a new process answers, and is told to resume | state that is not in the views |
/// | the second run continues after the previous portion | where batches end |
///
/// Answers that depend on time or random numbers differ in any case.
public final class DeterminismCheck: ApplyAnswering {
  private let first: ApplyProgram
  private var second: ApplyProgram
  private let start: () throws(ApplyProgramError) -> ApplyProgram
  /// The maximum number of nodes in the next portion.
  private var portion = DeterminismCheck.leastPortion
  private var way = Way.again

  /// How the second run answers a portion.
  private enum Way {
    case again, anew, on

    var next: Way {
      switch self {
      case .again: .anew
      case .anew: .on
      case .on: .again
      }
    }
  }

  /// Portions start small, since these find the most differences, and grow, since there may be many nodes.
  private static let leastPortion = 7
  private static let mostPortion = 500

  public init(
    _ command: String, mode: ApplyMode, views: [String] = [],
    timeoutMilliseconds: Int64 = ApplyProgram.defaultTimeoutMilliseconds
  ) throws(ApplyProgramError) {
    start = { () throws(ApplyProgramError) in
      try ApplyProgram(command, mode: mode, views: views, timeoutMilliseconds: timeoutMilliseconds)
    }
    first = try start()
    second = try start()
    try checkViews()
  }

  public var views: [String] { first.views }
  public var nodeLimit: Int { first.nodeLimit }

  public func answer(_ nodes: [ApplyNode], views: [ApplyView], isResuming: Bool) throws -> [ApplyResult] {
    // Each run needs its own copy of the views, since both append to them.
    let other = views.map { ApplyView(copy: $0) }
    let results = try first.answer(nodes, views: views, isResuming: isResuming)
    var isResuming = isResuming
    var index = 0
    while index < results.count {
      let end = portionEnd(nodes, results.count, from: index)
      let expected = results[index..<end]
      switch way {
      case .again:
        let nodes = nodes.map { $0.asElsewhere }
        try check(nodes, expected, views: other.map { ApplyView(copy: $0) }, isResuming: isResuming)
        isResuming = true
      case .anew:
        second = try start()
        try checkViews()
        isResuming = true
      case .on: break
      }
      try check(nodes, expected, views: other, isResuming: isResuming)
      isResuming = false
      index = end
      way = way.next
      portion = min(portion * 2, Self.mostPortion)
    }
    return results
  }

  /// The end of the portion that begins at `start`. Leaves nodes for the other two ways if possible, and does not split
  /// an atomic batch, since a program never has to resume inside one.
  private func portionEnd(_ nodes: [ApplyNode], _ count: Int, from start: Int) -> Int {
    var end = start + max(min(portion, count - start - 2), 1)
    while end < count, nodes[end].batchIndex > 0 { end += 1 }
    return end
  }

  /// Lets the second run answer a portion, and compares the answers.
  private func check(
    _ nodes: [ApplyNode], _ expected: ArraySlice<ApplyResult>, views: [ApplyView], isResuming: Bool
  ) throws {
    // Only this limit makes the second run split large atomic batches differently from the first one.
    second.requestedNodeLimit = portion
    var isResuming = isResuming
    var index = expected.startIndex
    // The second run stops after an answer that changes the writers, at the end of its line.
    while index < expected.endIndex {
      let found = try second.answer(Array(nodes[index..<expected.endIndex]), views: views, isResuming: isResuming)
      for result in found {
        if result != expected[index] { throw difference(nodes[index].position, expected[index], result) }
        index += 1
      }
      isResuming = false
    }
  }

  private func checkViews() throws(ApplyProgramError) {
    guard first.views != second.views else { return }
    throw failure(
      "one run declared the views \(first.views.joined(separator: ", ")), and "
        + "another run declared \(second.views.joined(separator: ", "))")
  }

  private func difference(_ node: Checkout, _ a: ApplyResult, _ b: ApplyResult) -> ApplyProgramError {
    failure(
      "for log entry \(node.length) of the writer \(KeyIdentifier.encode(node.key)), "
        + "the program first returned \(a.text), and then \(b.text)"
    )
  }

  private func failure(_ text: String) -> ApplyProgramError {
    ApplyProgramError(first.command, .notDeterministic(text))
  }
}

extension ApplyNode {
  /// The node as another member may see it, which has received more or fewer votes.
  fileprivate var asElsewhere: ApplyNode {
    var node = self
    node.base?.isIndexed.toggle()
    return node
  }
}
