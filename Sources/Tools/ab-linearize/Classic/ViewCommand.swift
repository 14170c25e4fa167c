import ApplyProgram
import ArgumentParser
import AutobaseClassic
import Hypercore
import StoreToolKit
import ToolKit

struct ViewCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "view", abstract: "Print the values of the input logs in one order, the linearized view.")

  @OptionGroup var inputs: BaseInputs
  @OptionGroup var options: RecordOutputOptions
  @OptionGroup var application: ApplyOptions

  @Option(
    name: .customLong("output"),
    help: ArgumentHelp(
      "Start from the view that is stored in this log, instead of computing the whole view. If you "
        + "name several logs, the one whose view best matches the inputs is used.", valueName: "log"))
  var output: [LogReference] = []

  @Option(
    name: .customLong("local-output"),
    help: ArgumentHelp("Store the view in this log, which is created if it does not exist.", valueName: "log"))
  var localOutput: LogReference?

  @Flag(name: .customLong("unwrap"), help: "Print values without the fields that say where they come from.")
  var unwrap = false

  @Flag(name: .customLong("status"), help: "Print only a summary of how the view was updated.")
  var status = false

  @Flag(name: .customLong("changes"), help: "Print only the changes that this run makes to the view.")
  var changes = false

  @Flag(
    name: [.customLong("live"), .customLong("follow")], help: "Keep running, and print values as they are appended.")
  var live = false

  func validate() throws {
    if !output.isEmpty, localOutput != nil {
      throw ValidationError("only one of --output and --local-output can be given")
    }
    if status, changes { throw ValidationError("only one of --status and --changes can be given") }
  }

  func run() throws {
    // Open the local output first, since this creates a missing store. It has its own connection, since the inputs are
    // opened read-only.
    let local = try localOutput.map { try openLocalOutput($0) }
    let logs = try OpenLogs(inputs.sources, isLive: live)
    if let local, !local.isWritable { throw ClassicError.notWritable(local.key).toolError(logs.text) }
    try logs.naming {
      // The program converts a batch of nodes into blocks of the view. Without one, the values themselves are appended.
      let program = try application.program(.classic).map { ClassicProgram($0) }
      let base = ClassicAutobase(
        inputs: logs.inputs, outputs: try output.map(logs.find), localOutput: local,
        options: program?.options ?? ClassicAutobase.Options())
      try inputs.applyFreezes(to: base, logs)
      try base.start(apply: program.map { program in { try program.apply($0, $1) } })
      guard let view = base.view else { preconditionFailure("the base was just started") }
      let writer = try ViewOutput(
        name: localOutput?.text ?? "view", core: local?.key, options, unwrap: unwrap, status: status)
      var known = changes ? local?.length ?? 0 : nil
      var told = ""
      // What interrupted updates have changed so far.
      var halfway = ViewStatus()
      repeat {
        program?.beginUpdate()
        let update = try update(view, logs, told: &told)
        // Catch signals only after the first update: it may take long, and nothing is lost when a signal ends it at
        // once.
        if live, Signals.terminationDescriptor < 0 { _ = try Signals.catchEndOfStream() }
        guard var result = update else {
          halfway = halfway.followed(by: view.status)
          continue
        }
        result = halfway.followed(by: result)
        halfway = ViewStatus()
        let snapshot = try view.viewSnapshot()
        for output in view.unreadableOutputs {
          Messages.warning("skipped a stored view that cannot be read: \(logs.named(output.error))")
        }
        try writer.write(snapshot, result, known: known, logs)
        known = snapshot.length
      } while try live && news(logs, base)
      try writer.end()
    }
    try Signals.passOnTermination()
  }

  /// Updates the view. A live view waits for missing blocks and reports them. Returns nil when it must wait, or when a
  /// signal ended the update early.
  private func update(_ view: LinearizedView, _ logs: OpenLogs, told: inout String) throws -> ViewStatus? {
    do { return try view.update() } catch  where live && Signals.termination != nil {
      return nil
    } catch  where live && !(error is ApplyError) {
      guard let problem = logs.named(error) as? ToolError, problem.status == .temporary else { throw error }
      if problem.message != told { Messages.note("waiting: \(problem.message)") }
      told = problem.message
      return nil
    }
  }

  private func openLocalOutput(_ reference: LogReference) throws -> Hypercore {
    let store = try inputs.sources.location.open(create: true)
    try AppendCommand.make(reference, in: store)
    let log = try reference.find(in: store)
    try WriteGuard(store).admit(log)
    return log
  }

  /// Waits for new data and adds new logs of the base; false at the end of the input.
  private func news(_ logs: OpenLogs, _ base: ClassicAutobase) throws -> Bool {
    var news: OpenLogs.News
    repeat { news = try logs.wait(timeoutMilliseconds: 60_000) } while news == .timeout
    if news == .end { return false }
    for log in try logs.addMembers() { try base.addInput(log) }
    return true
  }
}
