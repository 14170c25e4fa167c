/// Commands of the shell, each with what it is expected to write: the examples of a page, or a case of a ``Script``.
///
/// All commands run in one shell, one after the other, in one folder, so that a command can use the files and variables
/// of an earlier one. Output is compared line by line; a line `...` stands for any number of lines, and `…` for any text
/// within a line. After a command in the background, the shell waits until all expected lines have appeared, as a reader
/// would.
public struct Transcript: Sendable {
  public struct Step: Sendable {
    public var command: String
    public var output: [String] = []
    /// The lines of standard error; nil when they are among ``output``, as on a terminal.
    public var errors: [String]?
    /// Nil for any status.
    public var status: Int? = 0
    /// Where the step is written, for the report of a failure.
    public var line: Int

    public init(_ command: String, line: Int) {
      self.command = command
      self.line = line
    }
  }

  public var steps: [Step]

  public init(_ steps: [Step]) { self.steps = steps }

  /// Runs all steps in `work`; returns a text for each failure.
  public func failures(
    in work: TemporaryDirectory = TemporaryDirectory(), shell: String = "/bin/sh", environment: [String: String] = [:]
  ) throws -> [String] {
    let folder = TemporaryDirectory()
    var script = ". '\(checkout)/Tests/Tools/functions'\n_last=0\n"
    for (number, step) in steps.enumerated() {
      let file = folder.file("\(number)")
      script += "(exit $_last)\n{ \(step.command)\n} >'\(file).out' 2>\(step.errors == nil ? "&1" : "'\(file).err'")"
      script += " </dev/null\n_last=$?\necho $_last >'\(file).status'\n"
      guard step.command.hasSuffix("&") else { continue }
      for (kind, lines) in [("out", step.output), ("err", step.errors ?? [])] where !lines.isEmpty {
        script += "await has_lines \(lines.count { $0 != "..." }) '\(file).\(kind)'\n"
      }
    }
    // Stop the servers that the steps leave running.
    script += "jobs -p >'\(folder.path)/jobs'; kill $(cat '\(folder.path)/jobs') 2>/dev/null; wait\n"
    let variables = [
      "PATH": "\(Command.toolFolder):/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin", "HOME": work.path,
      "TMPDIR": folder.path, "XDG_DATA_HOME": "", "XDG_CONFIG_HOME": "", "NO_COLOR": "1",
      "HYPERTOOLS_BIN": Command.toolFolder,
    ]
    let end = Result {
      try Command(
        shell, [folder.write("script", Array(script.utf8))], environment: variables.merging(environment) { $1 },
        folder: work.path, timeoutMilliseconds: 300_000
      ).run()
    }

    var failures: [String] = []
    for (number, step) in steps.enumerated() {
      func lines(_ kind: String) -> [String] {
        // Split as bytes: Swift takes a carriage return and a line feed for one character.
        let bytes = (try? readFile(folder.file("\(number).\(kind)"))) ?? []
        let lines = bytes.split(separator: 10, omittingEmptySubsequences: false).map {
          String(decoding: $0, as: UTF8.self)
        }
        return lines.last == "" ? lines.dropLast() : lines
      }
      let (output, errors) = (lines("out"), lines("err"))
      let found = Self.text(output, errors, lines("status").first.flatMap { Int($0) })
      guard let status = lines("status").first.flatMap({ Int($0) }) else {
        let reason = (try? end.get().messages) ?? "it ran too long"
        return failures + ["\(step.line): $ \(step.command)\nthe shell did not get past it: \(reason)\n\(found)"]
      }
      if Self.matches(output[...], step.output[...]), Self.matches(errors[...], (step.errors ?? [])[...]),
        status == step.status ?? status
      {
        continue
      }
      let expected = Self.text(step.output, step.errors ?? [], step.status)
      failures.append("\(step.line): $ \(step.command)\nexpected:\n\(expected)found:\n\(found)")
    }
    return failures
  }

  /// The result of a step as a script writes it.
  private static func text(_ output: [String], _ errors: [String], _ status: Int?) -> String {
    let end = status.flatMap { $0 == 0 ? nil : ["[\($0)]"] } ?? []
    return (output + errors.map { "! " + $0 } + end).map { $0 + "\n" }.joined()
  }

  private static func matches(_ found: ArraySlice<String>, _ expected: ArraySlice<String>) -> Bool {
    guard let first = expected.first else { return found.isEmpty }
    if first == "..." {
      return (found.startIndex...found.endIndex).contains { matches(found[$0...], expected.dropFirst()) }
    }
    guard let line = found.first, isLike(Array(line.utf8)[...], Array(first.utf8)[...]) else { return false }
    return matches(found.dropFirst(), expected.dropFirst())
  }

  /// Compares bytes, so that two spellings of `é` differ.
  private static func isLike(_ line: ArraySlice<UInt8>, _ pattern: ArraySlice<UInt8>) -> Bool {
    guard let gap = pattern.firstRange(of: "…".utf8) else { return line == pattern }
    let (start, next) = (pattern[..<gap.lowerBound], pattern[gap.upperBound...])
    guard line.starts(with: start) else { return false }
    let rest = line.dropFirst(start.count)
    return (rest.startIndex...rest.endIndex).contains { isLike(rest[$0...], next) }
  }
}
