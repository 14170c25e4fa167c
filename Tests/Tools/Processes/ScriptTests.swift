import TestSupport
import Testing

/// Runs the scripts under a plain `swift test`. `scripts/test` gives each of them to `run-script` instead.
@Suite struct ScriptTests {
  static func paths() throws -> [String] {
    try Command("/bin/bash", ["-c", "ls Tests/{Tools/*,Simulation,Released/*/scripts}/*.txt"], folder: checkout).run()
      .lines
  }

  @Test(arguments: try paths()) func runsAsWritten(path: String) throws {
    for failure in try Script(path).failures() { Issue.record("\(failure)") }
  }
}
