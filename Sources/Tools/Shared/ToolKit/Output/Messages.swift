import JSON
import Synchronization

/// Messages for people, on stderr: `tool: error: …`, `tool: hint: …`.
public enum Messages {
  /// The name by which the tool was called, without its folder.
  public static let tool: String = {
    let path = ProcessArguments.all.first ?? "hypertools"
    return path.split(separator: "/").last.map(String.init) ?? path
  }()

  private enum Kind: String {
    case error, hint, warning, note

    var colour: String? {
      switch self {
      case .error: "31"
      case .hint: "36"
      case .warning: "33"
      case .note: nil
      }
    }
  }

  public static func error(_ text: String) { write(.error, text) }
  public static func hint(_ text: String) { write(.hint, text) }
  /// Prints a warning: something is odd, but the work continues.
  public static func warning(_ text: String) { write(.warning, text) }
  /// Prints a warning that --quiet does not hide, because the result is not what the user has asked for.
  package static func warningDespiteQuiet(_ text: String) { write(.warning, text, evenIfQuiet: true) }
  /// Prints information without a label: `tool: …`.
  public static func note(_ text: String) { write(.note, text) }

  /// Tells a user at a terminal that the tool waits for input there.
  public static func awaitTyping() {
    if Terminal.inputIsTerminal { note("reading from the terminal; Ctrl-D ends the input") }
  }

  /// Prints a line without the tool's name, for programs that read a daemon's messages. It may be JSON.
  public static func line(_ text: String) { emit(Progress.erasure + SafeText.terminal(text) + "\n") }

  public static func report(_ problem: ToolError) {
    guard options.form == .text else {
      let hints = problem.hints.map { JSON.string($0) }
      return write(
        .error, problem.message, [("status", .integer(Int64(problem.status.rawValue))), ("hints", .array(hints))])
    }
    error(problem.message)
    for text in problem.hints { hint(text) }
  }

  private static let options = MessageOptions.ofProcess
  /// Whether hints are left out: all but those that follow an error.
  private static let isSilent = Mutex(true)

  private static let unread = Mutex<UnreadOutput?>(nil)

  /// From then on, messages are dropped instead of waiting for a reader that does not read. For daemons.
  public static func goOnUnread() { unread.withLock { $0 = $0 ?? UnreadOutput(2) } }

  private static func write(_ kind: Kind, _ text: String, _ details: [(String, JSON)] = [], evenIfQuiet: Bool = false) {
    if options.isQuiet, !evenIfQuiet {
      let isLeftOut = isSilent.withLock { isSilent in
        if kind != .hint { isSilent = kind != .error }
        return isSilent
      }
      if isLeftOut { return }
    }
    guard options.form == .text else { return writeObject(kind, text, details) }
    var line = Progress.erasure
    let text = Terminal.errorIsTerminal ? SafeText.terminal(SafeText.message(text)) : SafeText.message(text)
    for part in text.split(separator: "\n", omittingEmptySubsequences: false) {
      line += LogTime.prefix + tool + ": "
      if kind != .note {
        if let colour = kind.colour, Terminal.errorHasColour {
          line += "\u{1b}[\(colour)m\(kind.rawValue):\u{1b}[0m "
        } else {
          line += kind.rawValue + ": "
        }
      }
      line += part + "\n"
    }
    emit(line)
  }

  private static func writeObject(_ kind: Kind, _ text: String, _ details: [(String, JSON)]) {
    let members: [(String, JSON)] = [
      ("time", .string(LogTime.now())), ("tool", .string(tool)), ("level", .string(kind.rawValue)),
      ("message", .string(text)),
    ]
    line(JSON.object(JSONObject(members + details)).text())
  }

  /// Writes the text in one call, so that messages of several processes do not mix. Errors are ignored: there is
  /// nowhere to report them.
  private static func emit(_ text: String) {
    let isWritten = unread.withLock { output in
      output?.write(text)
      return output != nil
    }
    if isWritten { return }
    var bytes = text
    _ = bytes.withUTF8 { System.writeAll(2, UnsafeRawBufferPointer($0)) }
  }
}
