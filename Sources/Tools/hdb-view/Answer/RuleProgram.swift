import ApplyProgram
import ByteCoding
import HypercoreCrypto
import Registry
import ToolKit

/// The rule of databases as a program of `ab-apply(5)`, on standard input and output.
final class RuleProgram {
  private let rule: DatabaseRule
  private let codec = ApplyCodec(views: [RegistryView.name])
  private var input: RecordReader
  private lazy var log = AskedLog { [unowned self] in try block(at: $0) }
  private lazy var view = DatabaseView(log, initial: .registry)

  init(programs: any OperationPrograms) throws {
    rule = DatabaseRule(programs: programs)
    // A batch holds the largest value and the largest block, both in hex.
    input = try RecordReader(path: "-", framing: .lines, limit: 2 * ApplyLimits.lineByteCount)
  }

  /// Answers until the input ends.
  func run() throws {
    do {
      while true {
        switch try request() {
        case .hello(let offer):
          guard offer.mode == .base else {
            throw ToolError(
              .usage,
              "`hdb-view apply --answer` does not support a classic Autobase; "
                + "use it only with `ab-linearize follow --apply`")
          }
          try send(.hello(ApplyHello(views: codec.views)))
        case .batch(let batch): try send(.answer(ApplyAnswer(id: batch.id, results: results(batch))))
        case .block: throw Self.misfit("received a block that was not requested")
        }
      }
    } catch is EndOfInput {}
  }

  private func results(_ batch: ApplyBatch) throws -> [ApplyResult] {
    guard let state = batch.views.first else {
      throw Self.misfit("received a batch of log entries that names no view to apply them to")
    }
    log.begin(state, isResuming: batch.isResuming)
    var results: [ApplyResult] = []
    do { for node in batch.nodes { results.append(try result(node)) } } catch let reason as CannotApply {
      results += repeatElement(ApplyResult(calls: [.interrupt("\(reason)")]), count: batch.nodes.count - results.count)
    }
    return results
  }

  private func result(_ node: ApplyNode) throws -> ApplyResult {
    // Its writer is no member, and must not be able to add itself.
    guard node.base?.isOptimistic != true else { return ApplyResult() }
    let (host, start) = (Host(), log.length)
    let origin = DatabaseRule.Origin(
      Ticket(writer: node.position.key, length: node.position.length),
      isFirst: node.position.length == 1 && node.base?.isOfFounder == true)
    try rule.apply(node.value, from: origin, to: view, host: host)
    if log.length > start {
      host.result.appends = [.init(view: RegistryView.name, blocks: try (start..<log.length).map(log.block))]
    }
    return host.result
  }

  /// Turns changes of the members into host calls.
  private final class Host: RegistryHost {
    var result = ApplyResult()

    func addIndexer(_ key: Fixed32) { result.calls.append(.addWriter(key, isIndexer: true)) }
    func addPlainWriter(_ key: Fixed32) { result.calls.append(.addWriter(key, isIndexer: false)) }
    func removeWriter(_ key: Fixed32) { result.calls.append(.removeWriter(key)) }
    /// The base ignores calls that would leave it without an indexer.
    func isRemovable(_ key: Fixed32) -> Bool { true }

    func replaceIndexers(by keys: [Fixed32], from system: Checkout) -> Bool {
      result.replacement = ApplyReplacement(indexers: keys, system: system)
      return true
    }
  }

  // MARK: Lines

  private struct EndOfInput: Error {}

  private func block(at index: UInt64) throws -> [UInt8]? {
    try send(.get(ApplyGet(index: index)))
    guard case .block(let answer) = try request(), answer.index == index else {
      throw Self.misfit("this command requested block \(index) of the view, but received a different message")
    }
    return answer.blocks.first
  }

  private func request() throws -> ApplyRequest {
    guard let line = try input.next() else { throw EndOfInput() }
    do { return try codec.request(line) } catch { throw Self.misfit("\(error)") }
  }

  private func send(_ reply: ApplyReply) throws {
    try Output.standard().write(codec.line(reply))
    try Output.standard().flush()
  }

  private static func misfit(_ text: String) -> ToolError {
    ToolError(
      .usage, "the input does not follow ab-apply(5): \(text)",
      hint: "use --answer only under `ab-linearize follow --apply`; leave it "
        + "out to read the output of `ab-linearize order`")
  }
}
