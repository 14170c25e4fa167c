import ApplyProgram
import ArgumentParser
import Corestore
import NodeToolKit
import StoreToolKit
import ToolKit

struct FollowCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "follow", abstract: "Update the views of a base, and keep them up to date.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var application: ApplyOptions
  @OptionGroup var readiness: ReadinessOptions

  @Option(
    name: .customLong("namespace"),
    help: ArgumentHelp(
      "The store's namespace that holds the base; \"\" is the root namespace. The default is \"base\". If "
        + "\"base\" holds no base, the default is the namespace of the node's database.",
      valueName: "name"))
  var namespace: String?

  static let standardNamespace = "base"

  @Option(
    name: .customLong("base"),
    help: ArgumentHelp("Join the base with this base key.", valueName: "key"))
  var base: KeyArgument?

  @OptionGroup var encryption: EncryptionOptions

  @Flag(name: .customLong("init"), help: "Create a base if the namespace does not contain one yet.")
  var founds = false

  @Flag(name: .customLong("once"), help: "Exit when all stored log entries are applied.")
  var once = false

  @Flag(name: .customLong("append"), help: "Append the lines of standard input as values.")
  var append = false

  @Flag(name: .customLong("batch"), help: "With --append: append lines that arrive together as one atomic batch.")
  var batch = false

  @Flag(
    name: .customLong("optimistic"),
    help: "Accept log entries from writers that are not members, if the apply program approves them.")
  var optimistic = false

  @OptionGroup var node: NodeArguments<OrderStage>

  func validate() throws {
    if founds, base != nil {
      throw ValidationError(
        "--init and --base cannot be combined: --init creates a new base, and --base joins an existing base")
    }
    if batch, !append { throw ValidationError("--batch needs --append") }
  }

  func run() throws {
    let stage = OrderStage(command: self)
    if try stage.isMeant() { return try stage.run() }
    let voting = try NodeSettings(node.given)
    for name in ["--write-delay", "--without"] where node.given.has(name) {
      Messages.warning("\(name) is ignored: it applies only when this command runs on the database of a node")
    }
    let namespace = namespace ?? Self.standardNamespace
    let termination = once ? -1 : try Signals.catchTermination()
    // Create the watcher before reading the store, so that no commit in between is missed.
    let path = try location.resolve().path
    let store = try location.open(create: founds || base != nil)
    let watcher = StoreWatcher(directory: path)
    let followed = try FollowedBase(
      namespace.isEmpty ? store : store.namespace(namespace), key: base?.key,
      encryptionKey: encryption.key(), isFounding: founds, program: application.program(.base),
      view: application.view.first, acknowledging: voting.acknowledging, isOptimistic: optimistic)
    let report = FollowReport(followed, options)
    var run = FollowRun(
      followed: followed, report: report, watcher: watcher, termination: termination, isAtomic: batch)
    do {
      if once {
        try run.once(appends: append)
      } else {
        try run.live(appends: append) { readiness.announce() }
      }
    } catch let error as any ToolErrorConvertible where followed.appendedCount > 0 {
      let count = followed.appendedCount
      throw PartlyDone(
        error,
        done: "only the first \(count == 1 ? "line of the input was" : "\(count) lines of the input were") appended",
        next: "`tail -n +\(count + 1)` prints the rest of the input")
    }
  }
}
