public import Autobase
import ByteCoding
import Hypercore

/// Lets a program apply the nodes of a base.
///
/// The store must not be locked while the program works. So when the base reaches nodes without an answer, the
/// transaction is rolled back (`ApplyPending`). The program is then asked without any lock, and the base tries again
/// with the answers. ``perform(_:_:)`` repeats this as often as needed:
///
/// ```
/// advance ──► nodes without answer ──► rolled back ──► program asked ──► advance ──► committed, with the answers
/// ```
///
/// Answers apply to one state of the views, identified by lengths and tree hashes, and to nodes in one order. They are
/// kept until the requested work is committed, since the base may pass through several states more than once on the
/// way. If this or another process changes the views or the order meanwhile, the answers no longer match. The program
/// is then asked again, and told to resume from the current views.
public final class ProgramApplication: ForesightedApplication {
  public let viewNames: [String]
  private let program: any ApplyAnswering

  /// The state of a view, which decides whether an answer matches.
  private struct ViewState: Hashable {
    var length: UInt64
    var hash: Fixed32
  }

  /// A cheaper check inside one transaction: a view with the same length and fork is unchanged.
  private struct ViewMark: Hashable {
    var length: UInt64
    var fork: UInt64
  }

  /// An atomic batch and the program's answer to it.
  private struct Answer {
    var nodes: [AppliedNode]
    var results: [ApplyResult]
  }

  /// Consecutive answers, starting from one state of the views.
  private struct Run {
    var id: UInt64
    var start: [ViewState]
    var answers: [Answer] = []
  }

  private struct Question {
    var run: UInt64
    var founder: Fixed32
    var batches: [[AppliedNode]]
    var views: [ApplyView]
    var isResuming: Bool
  }

  /// The state of the views that the program knows.
  private enum Knowledge: Equatable {
    case nothing
    /// The state after the last answer of this run.
    case run(UInt64)
    /// The committed state, if it is this one.
    case state([ViewState])
  }

  /// Runs that are not committed yet, newest last.
  private var runs: [Run] = []
  private var runCount: UInt64 = 0
  private var knowledge = Knowledge.nothing
  /// The run that the current transaction uses, and how many of its answers were used.
  private var active: UInt64?
  private var used = 0
  /// The views after the last answer that was used; nil before the first call in a transaction.
  private var marks: [ViewMark]?
  private var upcoming: [[AppliedNode]] = []
  private var upcomingIndex = 0
  private var question: Question?
  /// A block of a view that the program asked for and that is not stored, after a fast-forward.
  private var unread: UInt64?
  public private(set) var askedNodeCount: UInt64 = 0

  public init(_ program: any ApplyAnswering) {
    self.program = program
    viewNames = program.views
  }

  private static let runLimit = 8
  private static let attemptLimit = 100

  /// Runs `body`, which advances a base with this application, and asks the program in between as often as needed.
  ///
  /// - Throws: errors of `body`, and ``ApplyProgramError``, after which nothing is stored that the program was asked
  ///   about. `ApplyPending` only when the order of the nodes kept changing while the program was asked.
  public func perform<R>(_ base: Autobase, _ body: () throws -> R) throws -> R {
    var attempts = 0
    var openCount = 0
    while true {
      do {
        rewind()
        let result = try body()
        try didCommit(base)
        return result
      } catch let pending as ApplyPending {
        // Fewer open nodes than before are progress. Otherwise the order has changed while the program was asked.
        let count = question?.batches.count ?? 0
        if count >= openCount { attempts += 1 }
        openCount = count
        if attempts > Self.attemptLimit { throw pending }
        do { try ask() } catch LogError.blockNotAvailable(let index, _) { unread = index }
      }
    }
  }

  /// Called at the beginning of a transaction.
  private func rewind() { (active, used, marks) = (nil, 0, nil) }

  /// Called after the answers that were used have been committed.
  private func didCommit(_ base: Autobase) throws {
    if let active, used > 0, let run = runs.first(where: { $0.id == active }) {
      let views = try viewNames.map { try base.view($0) }
      // The program knows the current views, unless another process has changed them since.
      let isCurrent = knowledge == .run(active) && used == run.answers.count && marks == Self.marks(views)
      knowledge = isCurrent ? .state(Self.states(views)) : .nothing
    } else if case .run = knowledge {
      knowledge = .nothing
    }
    runs.removeAll()
    rewind()
  }

  public func willApply(_ batches: [[AppliedNode]]) {
    upcoming = batches
    upcomingIndex = 0
    rewind()
  }

  public func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws {
    let views = try viewNames.map { try host.view($0) }
    if upcomingIndex < upcoming.count, upcoming[upcomingIndex] == nodes { upcomingIndex += 1 }
    let run = try find(views, nodes)
    guard used < run.answers.count else {
      // The base fetches, and waits for, the blocks that are missing when it reads them itself.
      if let index = unread.take() { for view in views where index < view.length { _ = try view.block(at: index) } }
      // The node of an unknown writer is mostly refused, which undoes its changes. So do not ask about later nodes yet.
      let follow = nodes.contains { $0.isOptimistic } ? [] : upcoming[upcomingIndex...]
      let isKnown = knowledge == .run(run.id) || run.answers.isEmpty && knowledge == .state(run.start)
      question = try Question(
        run: run.id, founder: host.key, batches: [nodes] + follow,
        views: views.map { ApplyView(name: $0.name, below: try $0.snapshot()) }, isResuming: !isKnown)
      throw ApplyPending()
    }
    for result in run.answers[used].results { try carryOut(result, host) }
    used += 1
    marks = Self.marks(views)
  }

  /// The run whose next answer is for `nodes`, or at whose end the program must be asked.
  private func find(_ views: [View], _ nodes: [AppliedNode]) throws -> Run {
    if let active, marks == Self.marks(views), let run = runs.first(where: { $0.id == active }) {
      if used == run.answers.count || run.answers[used].nodes == nodes { return run }
      return begin(run.start, Array(run.answers[..<used]))
    }
    let state = Self.states(views)
    used = 0
    if let run = runs.last(where: { $0.start == state && $0.answers.first?.nodes == nodes }) {
      active = run.id
      return run
    }
    return begin(state, [])
  }

  private func begin(_ start: [ViewState], _ answers: [Answer]) -> Run {
    if runs.count >= Self.runLimit { runs.removeFirst() }
    runCount += 1
    let run = Run(id: runCount, start: start, answers: answers)
    runs.append(run)
    active = run.id
    return run
  }

  private func carryOut(_ result: ApplyResult, _ host: ApplyHost) throws {
    for append in result.appends { try host.view(append.view).append(append.blocks) }
    for call in result.calls {
      switch call {
      case .addWriter(let key, let isIndexer):
        if isIndexer || host.isRemovable(key) { try host.addWriter(key, isIndexer: isIndexer) }
      case .removeWriter(let key): if host.isRemovable(key) { try host.removeWriter(key) }
      case .ackWriter(let key): try host.ackWriter(key)
      case .preferFastForward: host.preferFastForward()
      case .interrupt(let reason): try host.interrupt(reason)
      }
    }
    if let replacement = result.replacement {
      _ = try host.fork(indexers: replacement.indexers, from: replacement.system)
    }
  }

  // MARK: Asking

  private func ask() throws {
    guard let question else { preconditionFailure("a question is noted before it is thrown") }
    self.question = nil
    let nodes = question.batches.flatMap { batch in
      batch.enumerated().map { index, node in
        ApplyNode(node, index: index, count: batch.count, founder: question.founder)
      }
    }
    askedNodeCount += UInt64(nodes.count)
    knowledge = .nothing
    let results = try program.answer(nodes, views: question.views, isResuming: question.isResuming)
    guard let index = runs.firstIndex(where: { $0.id == question.run }) else { return }
    knowledge = .run(question.run)
    var first = 0
    for batch in question.batches where first + batch.count <= results.count {
      runs[index].answers.append(Answer(nodes: batch, results: Array(results[first..<first + batch.count])))
      first += batch.count
    }
  }

  private static func marks(_ views: [View]) -> [ViewMark] { views.map { ViewMark(length: $0.length, fork: $0.fork) } }

  private static func states(_ views: [View]) -> [ViewState] {
    views.map { ViewState(length: $0.length, hash: $0.treeHash) }
  }
}

extension ApplyNode {
  init(_ node: AppliedNode, index: Int, count: Int, founder: Fixed32) {
    self.init(
      position: Checkout(key: node.from, length: node.length), value: node.value, batchIndex: UInt64(index),
      batchRest: UInt64(count - 1 - index),
      base: Base(
        heads: node.heads.map { Checkout(key: $0.key, length: $0.length) }, isIndexed: node.isIndexed,
        isOptimistic: node.isOptimistic))
    base?.isOfFounder = node.from == founder
  }
}
