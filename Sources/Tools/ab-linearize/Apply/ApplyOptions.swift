import ApplyProgram
import ArgumentParser
import ByteCoding
import ToolKit

/// The options that say how nodes become views: `--apply`, `--view`, `--apply-timeout`, `--check-deterministic`.
struct ApplyOptions: ParsableArguments {
  @Option(
    name: .customLong("apply"),
    help: ArgumentHelp(
      "A shell command that builds the views, using the protocol ab-apply(5). Without "
        + "this option, the view lists the values in their merged order.",
      valueName: "command"))
  var apply: String?

  @Option(
    name: .customLong("view"),
    help: ArgumentHelp(
      "The name of a view to build; repeat it for each view, in order. Not "
        + "needed if the apply program names its views.", valueName: "name"))
  var view: [String] = []

  @Option(
    name: .customLong("apply-timeout"),
    help: ArgumentHelp("How long to wait for each line of the apply program's output.", valueName: "time"))
  var applyTimeout = DurationArgument(milliseconds: ApplyProgram.defaultTimeoutMilliseconds)

  @Flag(
    name: .customLong("check-deterministic"),
    help: """
      Run the apply program twice, with the log entries split into different \
      batches; exit with status 4 if the results differ.
      """)
  var checkDeterministic = false

  func validate() throws {
    for name in view where !ApplySession.isName(name) || name == "local" {
      throw ValidationError(
        "\(name.debugDescription) cannot be the name of a view: a name must have 1 to "
          + "\(ApplyLimits.viewNameByteCount) bytes without control characters, and must not be \"local\" or begin "
          + "with _")
    }
    if Set(exactly: view).count < view.count { throw ValidationError("--view names the same view twice") }
    if view.count > ApplyLimits.viewCount {
      throw ValidationError("--view can be given at most \(ApplyLimits.viewCount) times")
    }
    if apply == nil {
      if checkDeterministic { throw ValidationError("--check-deterministic needs --apply") }
      if view.count > 1 { throw ValidationError("more than one --view requires --apply") }
    }
    if applyTimeout.milliseconds == 0 { throw ValidationError("--apply-timeout must be above 0") }
  }

  func program(_ mode: ApplyMode) throws -> (any ApplyAnswering)? {
    guard let apply else { return nil }
    let time = applyTimeout.milliseconds
    return checkDeterministic
      ? try DeterminismCheck(apply, mode: mode, views: view, timeoutMilliseconds: time)
      : try ApplyProgram(apply, mode: mode, views: view, timeoutMilliseconds: time)
  }
}
