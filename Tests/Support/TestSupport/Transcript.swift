/// Commands of the shell, each with what it is expected to write: the examples of a page, or a case of a ``Script``.
///
/// All commands run in one shell, one after the other, in one folder, so that a command can use the files and variables
/// of an earlier one. After a command in the background, the shell waits until all expected lines have appeared, as a reader
/// would. The run ends at once when a tool crashes or an `await` gives up.
///
/// A step also fails when a command within it fails and the next one does not read its status. `Tests/Tools/strict` sees to
/// that in bash. Another shell has only `set -e`, for the steps that must succeed and read no status.
public struct Transcript: Sendable {
  /// A step that did not do what is written.
  public struct Failure: Sendable, CustomStringConvertible {
    public var description: String
    /// The folder that is kept, at the last failure of a run.
    public var folder: String?
    /// The line of the step.
    var line: Int
    /// The lines with which the step would pass; nil if there are none.
    var correction: [String]?
  }

  public var steps: [Step]
  /// Whether the shell goes on at once after a command in the background, as it does when the commands are pasted.
  var isPasted = false
  /// Whether commands in the foreground write to a terminal, and not to a file.
  var hasTerminal = false

  public init(_ steps: [Step]) { self.steps = steps }

  /// Runs all steps in `work`. If one fails, that folder is kept, and the last failure has the ends of its logs.
  public func failures(
    in work: TemporaryDirectory = TemporaryDirectory(), shell: String = "/bin/sh", environment: [String: String] = [:]
  ) throws -> [Failure] {
    let folder = TemporaryDirectory()
    let abandon = folder.file("abandon")
    let variables = [
      "PATH": "\(Command.toolFolder):\(checkout)/Tests/Tools/path:/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin",
      "HOME": work.path, "TMPDIR": folder.path, "XDG_DATA_HOME": "", "XDG_CONFIG_HOME": "", "NO_COLOR": "1",
      "HYPERTOOLS_BIN": Command.toolFolder, "ABANDON": abandon,
      // So a crash is seen wherever it happens, also below a supervisor or in the middle of a pipe.
      "SWIFT_BACKTRACE": "enable=yes,swift-backtrace=\(abandon)",
    ]
    let terminal = hasTerminal ? RecordedTerminal(folder: folder) : nil
    let text = script(in: folder, isBash: shell.hasSuffix("bash"), terminal: terminal)
    let path = try folder.write("script", Array(text.utf8))
    let end = Result {
      try Command(
        terminal == nil ? shell : "/bin/sh", terminal?.arguments(running: "\(shell) '\(path)'") ?? [path],
        environment: variables.merging(environment) { $1 }, folder: work.path, timeoutMilliseconds: 300_000
      ).run()
    }
    try terminal?.distribute()
    // A node that `registry-admin start` has started is no job of the shell.
    let stop = try ["-name", "node.log", "-execdir", Command.tool("registry-admin"), "stop", "--store", ".", ";"]
    _ = try Command("find", [work.path, folder.path] + stop, environment: ["PATH": "/usr/bin:/bin"]).run()

    var failures = judge(folder, shellSaid: try? end.map { "status \($0.status) \($0.messages)" }.get())
    if !failures.isEmpty {
      work.keep()
      failures[failures.count - 1].folder = work.path
      let logs = try Command("/bin/sh", ["-c", "tail -v -n 12 -- *.log *.err | cut -c 1-300"], folder: work.path).run()
      failures[failures.count - 1].description += "\(logs.text)the folder is kept: \(work.path)\n"
    }
    return failures
  }

  /// The program of the shell. It leaves the results of each step in `folder`.
  private func script(in folder: TemporaryDirectory, isBash: Bool, terminal: RecordedTerminal?) -> String {
    var script = """
      echo $$ >'\(folder.path)/shell'
      ln -s '\(checkout)/Tests/Tools/abandon' "$ABANDON"
      . '\(checkout)/Tests/Tools/functions'
      \(isBash ? ". '\(checkout)/Tests/Tools/strict'" : "")
      _last=0

      """
    for (number, step) in steps.enumerated() {
      let file = folder.file("\(number)")
      if !isBash { script += step.status == 0 && !step.command.contains("$?") ? "set -e\n" : "set +e\n" }
      var redirection = ">'\(file).out' 2>\(step.errors == nil ? "&1" : "'\(file).err'")"
      if let terminal, !step.command.hasSuffix("&") {
        script += terminal.mark(step: number)
        redirection = ""
      }
      // Before `&&`, the status of the step before is no new failure.
      script += "_unexpected='\(file).unexpected'\n(exit $_last) && :\n"
      script += "{ \(step.command)\n} \(redirection) </dev/null\n_last=$?\n"
      for (kind, lines) in [("out", step.output), ("err", step.errors ?? [])]
      where step.command.hasSuffix("&") && !lines.isEmpty && !isPasted {
        script += "await has_lines \(lines.count { $0 != "..." }) '\(file).\(kind)'\n"
      }
      for line in step.awaited where !isPasted {
        let pattern = line.replacing(/[\\\[.*^$]/) { "\\\($0.0)" }.replacing("…", with: ".*").replacing(
          "'", with: "'\\''")
        script += "await grep -qx -e '\(pattern)' '\(file).out'\n"
      }
      script += "echo $_last >'\(file).status'\n"
    }
    // Stop the servers that the steps leave running. What fails in the background from now on is no fault.
    script += terminal?.mark(step: steps.count) ?? ""
    script += "set +e; : >'\(folder.path)/ended'\n"
    return script + "jobs -p >'\(folder.path)/jobs'; command kill $(cat '\(folder.path)/jobs') 2>/dev/null; wait\n"
  }

  /// - Parameter shellSaid: nil if the shell ran too long.
  private func judge(_ folder: TemporaryDirectory, shellSaid: String?) -> [Failure] {
    func lines(_ name: String) -> [String] { linesOf((try? readFile(folder.file(name))) ?? []) }
    let abandoned = lines("abandoned").first
    var failures: [Failure] = []
    func fail(_ step: Step, _ text: String, correction: [String]? = nil) {
      failures.append(
        Failure(description: "\(step.line): $ \(step.command)\n\(text)", line: step.line, correction: correction))
    }
    for (number, step) in steps.enumerated() {
      var found = step
      (found.output, found.errors) = (lines("\(number).out"), lines("\(number).err"))
      found.status = lines("\(number).status").first.flatMap { Int($0) }
      var seen: Set<String> = []
      let unexpected = lines("\(number).unexpected").filter { seen.insert($0).inserted }
      if !unexpected.isEmpty { fail(step, unexpected.map { $0 + "\n" }.joined()) }
      if found.status == nil {
        fail(step, "the shell did not get past it: \(abandoned ?? shellSaid ?? "it ran too long")\n\(found.text)")
        return failures
      }
      if !step.accepts(found) {
        fail(step, "expected:\n\(step.text)found:\n\(found.text)", correction: step.corrected(to: found).lines)
      }
    }
    if let abandoned, let last = steps.last { fail(last, "after it: \(abandoned)\n") }
    return failures
  }
}

/// Splits bytes, since Swift takes a carriage return and a line feed for one character.
func linesOf(_ bytes: [UInt8]) -> [String] {
  let lines = bytes.split(separator: 10, omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
  return lines.last == "" ? lines.dropLast() : lines
}
