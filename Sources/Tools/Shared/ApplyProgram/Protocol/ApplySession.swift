import ByteCoding

/// The state of an `ab-apply(5)` connection on the side of `ab-linearize`: which messages are allowed, and what they
/// mean.
///
/// ```
///            offer                hello              batch
/// (start) ─────────► greeting ──────────► idle ◄───────────────► asked ──► get / block …
///                                           answer ──────────────┘
/// ```
///
/// A value without I/O: lines in, events out. It must not be used after an error.
public struct ApplySession: Sendable {
  /// The meaning of a line from the program.
  public enum Event: Sendable, Hashable {
    /// The program has sent its hello, and the views are known.
    case ready
    /// The program has answered the batch, with one result for each node.
    case answered([ApplyResult])
    /// The program requests blocks. The range may extend beyond the end of the view.
    case asksFor(view: String, index: UInt64, count: UInt64)
  }

  private enum State: Sendable {
    case start, greeting, idle
    case asked(id: UInt64, nodeCount: Int, getCount: Int)
  }

  public let mode: ApplyMode
  /// Encodes and decodes lines. Complete after the program's hello.
  public private(set) var codec = ApplyCodec()
  public private(set) var nodeLimit = ApplyLimits.nodeCount
  private let namedViews: [String]
  private var state = State.start
  private var batchCount: UInt64 = 0

  /// Makes a session.
  ///
  /// - Parameter views: the views named on the command line; empty to let the program choose.
  public init(mode: ApplyMode, views: [String]) {
    self.mode = mode
    namedViews = views
  }

  /// The views, in order; empty before the program's hello.
  public var views: [String] { codec.views }

  /// The expected line, for error messages; nil when none is expected.
  public var wait: String? {
    switch state {
    case .start, .idle: nil
    case .greeting: "its hello line"
    case .asked(let id, _, _): "its answer to batch \(id)"
    }
  }

  public mutating func begin() -> [UInt8] {
    state = .greeting
    return codec.line(.hello(ApplyOffer(mode: mode, views: namedViews)))
  }

  /// Returns the line for a batch. The previous batch must have been answered.
  public mutating func ask(_ nodes: [ApplyNode], views: [ApplyBatch.View], isResuming: Bool) -> [UInt8] {
    guard case .idle = state else { preconditionFailure("a batch is asked when the one before is answered") }
    batchCount += 1
    state = .asked(id: batchCount, nodeCount: nodes.count, getCount: 0)
    return codec.line(.batch(ApplyBatch(id: batchCount, isResuming: isResuming, views: views, nodes: nodes)))
  }

  /// Returns the line that answers ``Event/asksFor(view:index:count:)``.
  public func answer(_ blocks: ApplyBlocks) -> [UInt8] { codec.line(.block(blocks)) }

  /// Handles a line of the program, without its line feed.
  public mutating func receive(_ line: [UInt8]) throws(ApplyProtocolError) -> Event {
    switch state {
    case .start, .idle: throw .unasked
    case .greeting:
      let hello: ApplyHello
      switch try codec.reply(line) {
      case .hello(let found): hello = found
      case .answer: throw .type(found: "answer", expected: "a hello")
      case .get: throw .type(found: "get", expected: "a hello")
      }
      try settle(hello)
      state = .idle
      return .ready
    case .asked(let id, let nodeCount, let getCount):
      switch try codec.reply(line) {
      case .hello: throw .type(found: "hello", expected: "an answer")
      case .answer(let answer):
        if let other = answer.id, other != id { throw .wrongBatch(other, expected: id) }
        guard answer.results.count == nodeCount else { throw .resultCount(answer.results.count, expected: nodeCount) }
        if mode == .classic, answer.results.contains(where: { !$0.calls.isEmpty || $0.replacement != nil }) {
          throw .callInClassicView
        }
        state = .idle
        return .answered(answer.results)
      case .get(let get):
        let view = get.view ?? codec.views[0]
        guard codec.views.containsExactly(view) else { throw .unknownView(view) }
        guard getCount < ApplyLimits.getCount else { throw .tooManyQuestions }
        state = .asked(id: id, nodeCount: nodeCount, getCount: getCount + 1)
        return .asksFor(view: view, index: get.index, count: min(get.count, ApplyLimits.blockCount))
      }
    }
  }

  private mutating func settle(_ hello: ApplyHello) throws(ApplyProtocolError) {
    guard hello.version == ApplyLimits.version else { throw .version(hello.version) }
    let views = hello.views ?? (namedViews.isEmpty ? [Self.defaultView] : namedViews)
    if !namedViews.isEmpty, views.map({ ExactText($0) }) != namedViews.map({ ExactText($0) }) {
      throw .otherViews(program: views, commandLine: namedViews)
    }
    let isGood = views.allSatisfy { Self.isName($0) } && Set(exactly: views).count == views.count
    guard isGood, !views.isEmpty, views.count <= ApplyLimits.viewCount else {
      throw .member("views", expected: "an array of 1 to \(ApplyLimits.viewCount) different names")
    }
    if mode == .classic, views.count > 1 {
      throw .member("views", expected: "an array with exactly one name, because a classic Autobase has only one view")
    }
    codec = ApplyCodec(values: hello.values, blocks: hello.blocks, views: views)
    if let limit = hello.limit { nodeLimit = Int(min(limit, UInt64(ApplyLimits.nodeCount))) }
  }

  /// The name of the view when neither the program nor the command line names one.
  public static let defaultView = "view"

  /// Whether a text can be the name of a view: not empty, not too long, without control characters, and not reserved
  /// for the engine.
  public static func isName(_ text: String) -> Bool {
    !text.isEmpty && text.utf8.count <= ApplyLimits.viewNameByteCount && !text.hasPrefix("_")
      && text.utf8.allSatisfy { $0 >= 32 && $0 != 127 }
  }
}
