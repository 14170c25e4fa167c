import ApplyProgram
import AutobaseClassic
import HypercoreCrypto

/// Uses a program as the apply function of a classic view. Each request holds a batch and, to save round trips, the
/// batches that follow it. Their answers are kept until they are needed.
final class ClassicProgram {
  private let program: any ApplyAnswering
  /// The answers not used yet, in order.
  private var answers: ArraySlice<Answer> = []
  /// The length and epoch of the view after the last used answer; nil when the view may have changed since.
  private var known: (length: UInt64, epoch: UInt64)?

  private struct Answer {
    var batch: [CausalNode]
    var results: ArraySlice<ApplyResult>
  }

  init(_ program: any ApplyAnswering) { self.program = program }

  /// Options that suit this program: one step takes as many nodes as one request. If the program takes only few nodes
  /// per request, a step has several requests, since a transaction for each would be slow.
  var options: ClassicAutobase.Options {
    var options = ClassicAutobase.Options()
    options.stepNodeCount = max(program.nodeLimit, Self.leastStepNodeCount)
    options.storesEachStep = true
    return options
  }

  private static let leastStepNodeCount = 64

  /// Must be called before each update, since the view may have changed.
  func beginUpdate() { known = nil }

  func apply(_ batch: [CausalNode], _ context: ApplyContext) throws {
    let view = context.view
    let isKnown = known.map { $0 == (view.length, view.epoch) } ?? false
    if !isKnown || answers.first?.batch != batch {
      // The program may have gone past answers that were not used, so it must resume from the current view.
      let isResuming = !isKnown || !answers.isEmpty
      answers = []
      try ask([batch] + following(batch, context.upcoming), view, isResuming: isResuming)
    }
    let answer = answers.removeFirst()
    for append in answer.results.flatMap(\.appends) { try view.append(append.blocks) }
    known = (view.length, view.epoch)
  }

  /// The following batches that fit into the same request.
  private func following(_ batch: [CausalNode], _ upcoming: ArraySlice<[CausalNode]>) -> ArraySlice<[CausalNode]> {
    var count = batch.count
    var size = Self.byteCount(batch)
    return upcoming.prefix { next in
      // The node that reaches the size limit still belongs to the request.
      guard size < ApplyLimits.batchByteCount else { return false }
      count += next.count
      size += Self.byteCount(next)
      return count <= program.nodeLimit
    }
  }

  private static func byteCount(_ batch: [CausalNode]) -> Int { batch.reduce(0) { $0 + ($1.node.value?.count ?? 0) } }

  private func ask(_ batches: [[CausalNode]], _ view: LinearizedView, isResuming: Bool) throws {
    let nodes = batches.flatMap { batch in
      batch.enumerated().map { index, item in
        ApplyNode(
          position: Checkout(key: item.node.key, length: item.node.seq + 1), value: item.node.value ?? [],
          batchIndex: UInt64(index), batchRest: UInt64(batch.count - 1 - index),
          classic: ApplyNode.Classic(
            clock: Self.positions(item.node.clock), prefix: Self.positions(item.clock), operations: item.operations))
      }
    }
    let state = ApplyView(name: program.views[0], below: view.unwrapped, length: view.length)
    var results = try program.answer(nodes, views: [state], isResuming: isResuming)[...]
    answers =
      batches.map { batch in
        defer { results = results.dropFirst(batch.count) }
        return Answer(batch: batch, results: results.prefix(batch.count))
      }[...]
  }

  private static func positions(_ clock: CausalClock) -> [Checkout] {
    clock.entries.map { Checkout(key: $0.key, length: $0.seq + 1) }
  }
}
