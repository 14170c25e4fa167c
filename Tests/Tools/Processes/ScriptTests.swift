import Glibc
import TestSupport
import Testing

/// Runs the scripts of `Tests/Tools` and `Tests/Released`, or the one that `HYPERTOOLS_SCRIPT` names.
@Suite struct ScriptTests {
  static func paths() throws -> [String] {
    if let path = getenv("HYPERTOOLS_SCRIPT") { return [String(cString: path)] }
    return try Command("/bin/sh", ["-c", "ls Tests/Tools/*/*.txt Tests/Released/*/scripts/*.txt"], folder: checkout)
      .run().lines
  }

  @Test(arguments: try paths()) func runsAsWritten(path: String) throws {
    for failure in try Script(path).failures() { Issue.record("\(failure)") }
  }
}
