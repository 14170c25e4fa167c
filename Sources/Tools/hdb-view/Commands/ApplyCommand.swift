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
    name: .customLong("log"),
    help: ArgumentHelp("The log in which to build the view; created if it does not exist.", valueName: "name"))
  var log = RegistryView.name

  @Flag(
    name: .customLong("answer"),
    help: "Apply the log entries that `ab-linearize follow --apply` sends when it runs this command; see ab-apply(5).")
  var answer = false

  @Argument(
    help: "The file with the output of `ab-linearize order` (default, or -: standard input).", completion: .file())
  var file = "-"

  func validate() throws {
    if log.isEmpty { throw ValidationError("--log needs the name of a log") }
    if answer, file != "-" || log != RegistryView.name || options.json || stream.frames {
      throw ValidationError(
        "--answer cannot be combined with an input file, --log, --json or --frames: with "
          + "--answer, this command only exchanges messages with `ab-linearize follow`")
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
        error,
        done: "the view in the log \(log) covers only the first "
          + "\(counted(builder.state.nodes, "log entry", "log entries"))",
        next: "to continue, run the command again with the whole input")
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
            .integrity,
            "the input may be in the wrong order, because it was ordered "
              + "without knowing which members are the indexers",
            hint: "pipe the base's system log along with the writers' logs, or use "
              + "`ab-linearize order --store DIR` at a node")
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
          .usage, "the input contains raw blocks, but ordered log entries were expected",
          hint: "pipe the input through `ab-linearize order --stdin` first")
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
        .usage, "the input contains log entries of several writers that have not been merged into one order",
        hint: "pipe the input through `ab-linearize order --stdin` first")
    }
    guard last.map({ node.seq > $0.seq }) ?? (node.seq <= signed?.members[node.core]?.length ?? 1) else {
      throw ToolError(
        .usage, "the input does not begin with the first log entry, or its log entries are out of order",
        hint: "`ab-linearize order` prints all log entries in the right order")
    }
  }

  private func open(in store: Corestore) throws -> ViewBuilder {
    guard let reference = LogReference(argument: log) else { throw ToolError(.usage, "--log needs the name of a log") }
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
    if !builder.hasBegun { Messages.warning("the input has no log entries, so the log \(log) was not changed") }
    let counts = builder.rule.counts
    let ignored = counts.filter { $0.key != .applied }.sorted { $0.key.rawValue < $1.key.rawValue }
    Messages.note(
      "applied \(builder.applied) of "
        + "\(counted(builder.state.nodes, "log entry", "log entries")), "
        + "\(counted(counts[.applied] ?? 0, "operation")); the log \(log) has \(counted(head.length, "block")), "
        + "tree hash \(head.rootHash)")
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
    case .unknownOperation: "the type of operation is unknown"
    case .undecodable: "the data cannot be decoded"
    case .wrongKeyLength: "the key of the member to add or remove is not 32 bytes long"
    case .notRemovable: "the last indexer cannot be removed"
    }
  }
}
