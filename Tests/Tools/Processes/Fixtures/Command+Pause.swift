import TestSupport

extension Command {
  /// Runs the command, and calls `change` after its first output. The rest of the output is not read until then.
  func runPausing(for change: () throws -> Void) throws -> Command.Result {
    let process = try start()
    try process.wait { output, _ in !output.isEmpty }
    try change()
    return try process.finish()
  }
}
