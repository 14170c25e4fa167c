import ArgumentParser
import Glibc
import Remedies

extension ToolCommand {
  /// Runs the tool with the arguments of the process.
  public static func main() {
    do {
      try FirstProcess.stepAside()
      let arguments = try MessageOptions.current.get().rest
      CommandTarget.ofProcess = CommandTarget(tool: Messages.tool, arguments: ProcessArguments.rest)
      try ProcessArguments.requireUTF8()
      // Other programs may mean something else by the options that take lists in our tools.
      var command = try parse(self is any ToolHelp.Type ? ProcessArguments.rest : arguments)
      do {
        if let flaw = TimeScale.flaw {
          throw ToolError(
            .usage, flaw,
            hint: "HYPERTOOLS_TIME_SCALE multiplies the durations of hypertools' "
              + "long-running timers: 0.5 halves them, and 2 doubles them"
          )
        }
        try OutputGuard.checkStandardOutput()
        try command.run()
        try Output.standard().finish()
      } catch let error as CleanExit {
        // Without a verb, a command that needs one answers with its help.
        endWithoutVerb(error)
      } catch let error as ValidationError {
        // The parser no longer knows the verb, and would show the usage of the whole tool.
        let usage = usageString(for: type(of: command))
        let verb = usage.split(separator: " ").prefix { $0.first?.isLetter == true }.joined(separator: " ")
        throw ToolError(.usage, error.message, hints: ["usage: \(usage)", "more: \(verb) --help"])
      }
    } catch {
      end(with: error)
    }
  }

  /// Parses the command line. Options may come before the verb, where the parser does not look for it. If parsing
  /// fails, each word that is a verb is tried as the first word.
  private static func parse(_ arguments: [String]) throws -> any ParsableCommand {
    do {
      return try parseAsRoot(arguments)
    } catch  where exitCode(for: error) == .validationFailure && arguments.first?.hasPrefix("-") == true {
      let verbs = Set(configuration.subcommands.compactMap { $0.configuration.commandName })
      var first: (any Error)?
      for (place, word) in arguments.enumerated() where verbs.contains(word) {
        var moved = arguments
        moved.insert(moved.remove(at: place), at: 0)
        do { return try parseAsRoot(moved) } catch { first = first ?? error }
      }
      // The error with the verb in its place says what else is wrong.
      throw first ?? error
    }
  }

  private static func helpPage(for request: any Error) -> String {
    HelpPage.text(from: fullMessage(for: request), of: self as? any ToolHelp.Type)
  }

  /// Ends a process that was called without a verb, and prints the usage to standard error.
  private static func endWithoutVerb(_ help: CleanExit) -> Never {
    Messages.error("a command is needed")
    for line in helpPage(for: help).split(separator: "\n", omittingEmptySubsequences: false) {
      Messages.line(String(line))
    }
    Glibc.exit(ExitStatus.usage.rawValue)
  }

  /// Ends the process with the status of the error, after writing all finished output.
  static func end(with error: any Error) -> Never {
    do throws(ToolError) { try Output.standard().finish() } catch { Messages.report(error) }
    switch error {
    case is NegativeAnswer: Glibc.exit(ExitStatus.negative.rawValue)
    case let code as ExitCode: Glibc.exit(code.rawValue)
    case let convertible as any ToolErrorConvertible:
      Messages.report(convertible.toolError)
      Glibc.exit(convertible.toolError.status.rawValue)
    default: break
    }
    let code = exitCode(for: error)
    if code.isSuccess {
      // The user asked for help, the version or a completion script, so the text is data.
      let output = Output.standard()
      do {
        try output.line(helpPage(for: error))
        try output.flush()
      } catch {
        end(with: error)
      }
      Glibc.exit(ExitStatus.success.rawValue)
    }
    if code == .validationFailure {
      if !reportUnknownVerb() { reportUsage(error) }
      Glibc.exit(ExitStatus.usage.rawValue)
    }
    // No mapping exists for this error, which is a bug in the tool. Report its text all the same.
    Messages.error(message(for: error))
    Glibc.exit(ExitStatus.integrity.rawValue)
  }

  /// Reports a first word that is not a verb; the parser only says that there is an unexpected argument.
  ///
  /// - Returns: whether the first word, or the one after a group of verbs, is an unknown verb.
  private static func reportUnknownVerb() -> Bool {
    var (group, words) = (configuration, ProcessArguments.rest[...])
    while let inner = group.subcommands.first(where: { $0.configuration.commandName == words.first }) {
      (group, words) = (inner.configuration, words.dropFirst())
    }
    let verbs = group.subcommands.map { $0.configuration }.filter(\.shouldDisplay).compactMap(\.commandName)
    guard !verbs.isEmpty, group.defaultSubcommand == nil, let word = words.first, !word.hasPrefix("-"), word != "help"
    else { return false }
    let near = Spelling.nearest(to: word, in: verbs).map { ["did you mean \($0)?"] } ?? []
    Messages.report(
      ToolError(.usage, "unknown command \(word)", hints: near + ["commands: " + verbs.joined(separator: ", ")]))
    return true
  }

  /// Prints the parser's message in our style: the error in lower case without a full stop, then the usage.
  private static func reportUsage(_ error: any Error) {
    var text = message(for: error)
    if text.last == "." { text.removeLast() }
    if let first = text.first, first.isUppercase, text.dropFirst().first?.isUppercase != true {
      text = first.lowercased() + text.dropFirst()
    }
    var problem = ToolError(.usage, text)
    for line in fullMessage(for: error).split(separator: "\n").dropFirst(text.split(separator: "\n").count) {
      let words = line.drop { $0 == " " }
      if words.hasPrefix("Usage: ") {
        problem.hints.append("usage: " + words.dropFirst(7))
      } else if words.hasPrefix("See '"), let command = words.split(separator: "'").dropFirst().first {
        problem.hints.append("more: " + command)
      }
    }
    Messages.report(problem)
  }
}
