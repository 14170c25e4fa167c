import ByteCoding

/// # ApplyProgram
///
/// Lets programs in any language make views. This module implements the protocol `ab-apply(5)` between `ab-linearize`
/// and a program that applies the ordered nodes, and runs the program. The manual page describes every message and
/// member. The parts of the module are:
///
/// | part | does |
/// |---|---|
/// | ``ApplyCodec`` | converts messages to lines of JSON and back; see ``ApplyEncoding`` for values and blocks |
/// | ``ApplySession`` | checks the order of messages and all limits (``ApplyLimits``): lines in, events out |
/// | ``ApplyProgram`` | runs a command and exchanges lines with it, each with a timeout |
/// | ``DeterminismCheck`` | runs a command twice and compares the answers |
/// | ``ProgramApplication`` | uses a program as the application of a base; no lock is held while it works |
///
/// ```
/// ab-linearize                                   program
///   hello: version, mode, views            ──►
///                                          ◄──   hello: version, forms of values and blocks, views, limit
///   batch: id, resume, views, nodes        ──►
///                                          ◄──   get: view, index, count          (as often as it likes)
///   block: view, index, blocks             ──►
///                                          ◄──   answer: id, a result for each node: append, calls
/// ```
///
/// A batch contains each view's length and last block, so that a program need not keep any state. A program that does
/// is told to *resume*, that is, to discard its state, whenever the views differ from the result of its last answer.
///
/// ## The class
///
/// Runs a command and asks it, line by line, how to apply nodes.
///
/// The command runs as long as this object exists. Each line has a timeout. The last 4 KiB of its standard error are
/// kept, and are part of the error when it fails. All calls block, and must come from one thread.
public final class ApplyProgram: ApplyAnswering {
  /// The command, as it is passed to the shell.
  public let command: String
  private let timeoutMilliseconds: Int64
  private var exchange: ProgramExchange
  private var session: ApplySession

  /// Starts a command with `sh -c`, and waits for its hello.
  ///
  /// - Parameters:
  ///   - timeoutMilliseconds: the timeout for each line.
  ///   - views: the views named on the command line; empty to let the program choose.
  public init(
    _ command: String, mode: ApplyMode, views: [String] = [], timeoutMilliseconds: Int64 = defaultTimeoutMilliseconds
  ) throws(ApplyProgramError) {
    self.command = command
    self.timeoutMilliseconds = timeoutMilliseconds
    session = ApplySession(mode: mode, views: views)
    exchange = try ProgramExchange(command, timeoutMilliseconds: timeoutMilliseconds)
    try greet()
  }

  private func greet() throws(ApplyProgramError) {
    try exchange.send(session.begin(), wait: session.wait)
    _ = try next()
    try checkSilence()
  }

  public static let defaultTimeoutMilliseconds: Int64 = 30_000

  public var views: [String] { session.views }

  public var nodeLimit: Int { min(requestedNodeLimit, session.nodeLimit) }

  var requestedNodeLimit = ApplyLimits.nodeCount

  public func answer(_ nodes: [ApplyNode], views: [ApplyView], isResuming: Bool) throws -> [ApplyResult] {
    var results: [ApplyResult] = []
    results.reserveCapacity(nodes.count)
    var isResuming = isResuming
    // The program still waits for a block that could not be read. The protocol cannot take a batch back.
    if session.wait != nil {
      session = ApplySession(mode: session.mode, views: session.views)
      exchange = try ProgramExchange(command, timeoutMilliseconds: timeoutMilliseconds)
      try greet()
      isResuming = true
    }
    while results.count < nodes.count {
      let batch = nextBatch(nodes, from: results.count)
      try exchange.send(
        session.ask(batch, views: views.map { try $0.state() }, isResuming: isResuming), wait: session.wait)
      let answered = try answers(views)
      isResuming = false
      for result in answered { for append in result.appends { view(append.view, views).append(append.blocks) } }
      results += answered
      // An atomic batch may span several lines, and must be answered completely.
      let isComplete = batch.last?.batchRest == 0
      if isComplete, answered.contains(where: { $0.changesMembers }) { break }
    }
    return results
  }

  private func answers(_ views: [ApplyView]) throws -> [ApplyResult] {
    while true {
      switch try next() {
      case .answered(let results):
        try checkSilence()
        return results
      case .asksFor(let name, let index, let count):
        let blocks = try view(name, views).blocks(from: index, count: count)
        try exchange.send(session.answer(blocks), wait: session.wait)
      case .ready: throw failure(.unasked)
      }
    }
  }

  private func nextBatch(_ nodes: [ApplyNode], from start: Int) -> [ApplyNode] {
    let limit = nodeLimit
    var end = start
    var size = 0
    while end < nodes.count, end - start < limit, size < ApplyLimits.batchByteCount {
      size += nodes[end].value.count
      end += 1
    }
    return Array(nodes[start..<end])
  }

  private func view(_ name: String, _ views: [ApplyView]) -> ApplyView {
    guard let view = views.first(where: { $0.name.isExactly(name) }) else { preconditionFailure("all views are given") }
    return view
  }

  private func next() throws(ApplyProgramError) -> ApplySession.Event {
    let line = try exchange.next(wait: session.wait)
    do throws(ApplyProtocolError) { return try session.receive(line) } catch { throw failure(error) }
  }

  /// A program that writes more than it was asked for is out of step.
  private func checkSilence() throws(ApplyProgramError) {
    if exchange.hasMore { throw failure(.unasked) }
  }

  private func failure(_ error: ApplyProtocolError) -> ApplyProgramError { exchange.failure(.nonsense(error)) }
}
