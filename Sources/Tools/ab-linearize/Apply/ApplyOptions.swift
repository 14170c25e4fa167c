import ApplyProgram
import ArgumentParser
import ByteCoding
import ToolKit

/// The options that say how nodes become views: `--apply`, `--view`, `--apply-timeout`, `--check-deterministic`.
struct ApplyOptions: ParsableArguments {
  @Option(
    name: .customLong("apply"),
    help: ArgumentHelp(
      "A shell command that speaks ab-apply(5) and builds the views; without it the view is the order itself.",
      valueName: "command"))
  var apply: String?

  @Option(
    name: .customLong("view"),
    help: ArgumentHelp(
      "The name of a view to build; repeatable, in order. Not needed if the program names them.", valueName: "name"))
  var view: [String] = []

  @Option(
    name: .customLong("apply-timeout"),
    help: ArgumentHelp("How long to wait for each line of the apply program's output.", valueName: "time"))
  var applyTimeout = DurationArgument(milliseconds: ApplyProgram.defaultTimeoutMilliseconds)

  @Flag(
    name: .customLong("check-deterministic"),
    help: "Run the program twice, with different batches; exit with status 4 if the results differ.")
  var checkDeterministic = false

  func validate() throws {
    for name in view where !ApplySession.isName(name) || name == "local" {
      throw ValidationError("\(name.debugDescription) cannot be the name of a view")
    }
    if Set(exactly: view).count < view.count { throw ValidationError("--view names the same view twice") }
    if view.count > ApplyLimits.viewCount { throw ValidationError("there are at most \(ApplyLimits.viewCount) views") }
    if apply == nil {
      if checkDeterministic { throw ValidationError("--check-deterministic needs --apply") }
      if view.count > 1 { throw ValidationError("several views need --apply") }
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
