import ArgumentParser
import ToolKit

/// `--timeout` of the commands that ask other nodes.
struct PatienceOptions: ParsableArguments {
  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("How long to wait for answers (default: $HYPERTOOLS_TIMEOUT, else 10s).", valueName: "time"))
  var timeout: DurationArgument?

  /// The time in milliseconds, at least 1.
  func milliseconds() throws(ToolError) -> Int64 {
    max(1, try Settings.timeoutMilliseconds(timeout, default: 10_000))
  }
}
