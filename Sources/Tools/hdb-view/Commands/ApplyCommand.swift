import ArgumentParser
import Autobase
import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import RecordStream
import Registry
import RegistryToolKit
import StoreToolKit
import ToolKit

struct ApplyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "apply", abstract: "Build the view of a database from ordered log entries.",
    discussion: "Reads the log entries that `ab-linearize order` writes, and applies their operations to a log.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var stream: StreamOptions

  @Option(
    name: .customLong("log"), help: ArgumentHelp("The log of the view, created if missing.", valueName: "name"))
  var log = RegistryView.name

  @Flag(name: .customLong("answer"), help: "Run as the program of `ab-linearize follow --apply`, see ab-apply(5).")
  var answer = false

  @Argument(help: "The file with the records; - or none means standard input.", completion: .file())
  var file = "-"

  func validate() throws {
    if log.isEmpty { throw ValidationError("--log takes a name") }
    if answer, file != "-" || log != RegistryView.name || options.json || stream.frames {
      throw ValidationError("--answer writes no log, and takes no file, --log, --json or --frames")
    }
  }

  func run() throws {
    if answer { return try RuleProgram(programs: programs()).run() }
    var reader = try StreamReader(path: file)
    let store = try location.open(create: true)
    var builder: ViewBuilder?
    do {
      try apply(&reader, in: store, &builder)
    } catch let error as any ToolErrorConvertible {
      if error is CannotApply, try builder?.undo() == true { throw error }
      guard let builder, builder.applied > 0 else { throw error }
      throw PartlyDone(
        error, done: "\(log) has the view of the first \(counted(builder.state.nodes, "log entry", "log entries"))",
        next: "apply the whole order again to continue")
    }
    try report(try builder ?? open(in: store), in: store)
  }

  /// Applies all records of the stream.
  ///
  /// - Parameter builder: set as soon as there is something to apply.
  private func apply(_ reader: inout StreamReader, in store: Corestore, _ builder: inout ViewBuilder?) throws {
    var progress = Progress("applied")
    var names: [Fixed32: String] = [:]
    var last: (core: Fixed32, seq: UInt64)?
    var startReader = StartReader()
    func opened() throws -> ViewBuilder {
      let opened = try builder ?? open(in: store)
      builder = opened
      return opened
    }
    while true {
      if let builder, !reader.isReady { try builder.pause() }
      guard let record = try reader.next() else { break }
      switch record {
      case _ where startReader.wants(record):
        if let start = try startReader.take(record) { try opened().begin(at: start) }
      case .node(let node):
        guard node.extra["indexersKnown"]?.bool != false else {
          throw ToolError(
            .integrity, "the indexers of this base are unknown, so its members may have another order",
            hint: "pipe its system core along with the logs, or use `ab-linearize order --store DIR` at a node")
        }
        if node.index == nil { try Self.requireOrder(node, after: last, builder?.signed) }
        last = (node.core, node.seq)
        if !names.isEmpty { try opened().name(exchange(&names, with: [:])) }
        try opened().add(node)
        progress.advance()
      case .truncate(let truncation) where truncation.core == nil && truncation.view == nil:
        try opened().truncate(to: truncation.length)
      case .core(let core): names[core.core] = core.nodeName
      case .other: if let order = StreamOrder(record) { try builder?.settle(indexedLength: order.indexedLength) }
      case .block:
        throw ToolError(
          .usage, "the records are blocks, not ordered log entries", hint: "`ab-linearize order --stdin` orders them")
      default: break
      }
    }
    try builder?.finish()
  }

  /// Only the log of a single writer is in order by itself, from its beginning on. Acknowledgements may be left out, and its
  /// first entry may be one.
  private static func requireOrder(
    _ node: StreamNode, after last: (core: Fixed32, seq: UInt64)?, _ signed: SignedStart.State?
  ) throws {
    guard node.core == last?.core ?? node.core, node.heads.allSatisfy({ $0.key == node.core }) else {
      throw ToolError(
        .usage, "the log entries are of several writers, and not ordered",
        hint: "`ab-linearize order --stdin` orders them: put it before this command")
    }
    guard last.map({ node.seq > $0.seq }) ?? (node.seq <= signed?.members[node.core]?.length ?? 1) else {
      throw ToolError(
        .usage, "the log entries do not begin with the first one, or are not in their order",
        hint: "`ab-linearize order` writes all of them in order")
    }
  }

  private func open(in store: Corestore) throws -> ViewBuilder {
    guard let reference = LogReference(argument: log) else { throw ToolError(.usage, "--log takes a name") }
    let (folder, name) = reference.name(in: store)
    let target =
      try reference.key == nil ? reference.known(in: store) ?? folder.get(name: name) : reference.find(in: store)
    guard target.isWritable else { throw SessionError.notWritable }
    try WriteGuard(store).admit(target)
    return try ViewBuilder(target, as: log, in: store, programs: programs())
  }

  private func programs() throws -> StorePrograms { StorePrograms(ofStore: try location.resolve().path) }

  private func report(_ builder: ViewBuilder, in store: Corestore) throws {
    let (key, head) = try builder.head()
    if !builder.hasBegun { Messages.warning("the order has no log entries, \(log) was not changed") }
    let counts = builder.rule.counts
    let ignored = counts.filter { $0.key != .applied }.sorted { $0.key.rawValue < $1.key.rawValue }
    Messages.note(
      "applied \(builder.applied) of \(counted(builder.state.nodes, "log entry", "log entries")), "
        + "\(counted(counts[.applied] ?? 0, "operation")); "
        + "\(log) has \(counted(head.length, "block")), tree hash \(head.rootHash)")
    for (outcome, count) in ignored { Messages.warning("ignored \(counted(count, "operation")): \(outcome.text)") }
    guard options.json || stream.frames else { return }
    let writer = try StreamWriter(stream)
    try writer.write(
      .view(StreamView(view: log, core: key, length: head.length, signedLength: head.length, treeHash: head.rootHash)))
    try writer.end()
  }
}

extension RegistryApply.Outcome {
  fileprivate var text: String {
    switch self {
    case .applied: "applied"
    case .unknownOperation: "their number is unknown"
    case .undecodable: "they cannot be decoded"
    case .wrongKeyLength: "their key is not 32 bytes long"
    case .notRemovable: "they would remove the last indexer"
    }
  }
}
