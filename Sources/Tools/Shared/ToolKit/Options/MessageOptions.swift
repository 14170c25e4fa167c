/// The options that every command of every tool takes, wherever they stand: how it writes its messages and its text.
struct MessageOptions: Equatable {
  enum Form: String, CaseIterable {
    case text
    /// An object for each message.
    case json
  }

  enum Colour: String, CaseIterable {
    /// On terminals.
    case auto
    case always
    case never
  }

  var form = Form.text
  var colour = Colour.auto
  /// Whether to leave out everything except errors.
  var isQuiet = false
  /// Whether standard output gets the brief or the full form of text; nil leaves that to ``Output``.
  var isBrief: Bool?

  /// The options of this process, and its other arguments.
  static let current = Result { () throws(ToolError) in
    var arguments = ProcessArguments.all
    return (options: try MessageOptions(takenFrom: &arguments), rest: Array(arguments.dropFirst()))
  }

  /// The options of this process; the defaults if they are malformed.
  static let ofProcess = (try? current.get().options) ?? MessageOptions()

  /// Removes the options from a command line. Words after `--` are not options.
  ///
  /// - Throws: a usage error when an option lacks its value or does not know it.
  init(takenFrom arguments: inout [String]) throws(ToolError) {
    var rest: [String] = []
    var words = arguments[...]
    while let word = words.popFirst() {
      if word == "--" {
        rest.append(word)
        break
      }
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      switch parts[0] {
      case "-q" where parts.count == 1, "--quiet" where parts.count == 1: isQuiet = true
      case "--brief" where parts.count == 1: isBrief = true
      case "--full" where parts.count == 1: isBrief = false
      case "--errors": form = try Self.value(of: parts, &words)
      case "--color", "--colour": colour = try Self.value(of: parts, &words)
      default: rest.append(word)
      }
    }
    arguments = rest + words
  }

  init() {}

  private static func value<Value: RawRepresentable & CaseIterable>(
    of parts: [String], _ words: inout ArraySlice<String>
  ) throws(ToolError) -> Value where Value.RawValue == String {
    let values = Value.allCases.map(\.rawValue).joined(separator: ", ")
    guard let text = parts.count > 1 ? parts[1] : words.popFirst() else {
      throw ToolError(.usage, "missing value for '\(parts[0])'", hint: "values: \(values)")
    }
    guard let value = Value(rawValue: text) else {
      throw ToolError(.usage, "the value '\(text)' is invalid for '\(parts[0])'", hint: "values: \(values)")
    }
    return value
  }

  /// The options for messages as arguments, for a program that this process becomes.
  var arguments: [String] {
    var words: [String] = []
    if form != .text { words += ["--errors", form.rawValue] }
    if colour != .auto { words += ["--color", colour.rawValue] }
    return isQuiet ? words + ["--quiet"] : words
  }

  /// The last section of each help page.
  static let help = """
    IN EVERY COMMAND:
      --errors <form>         Write messages as text or json, one object per line.
                              (default: text)
      --color <when>          Use colours: auto, always or never. (default: auto)
      --full                  Print the full output, even at a terminal.
      --brief                 Print a terminal's short output, even into a pipe.
      -q, --quiet             Write no messages except errors.
    """
}

extension Messages {
  /// The arguments with which a program writes its messages like this process.
  public static var arguments: [String] { MessageOptions.ofProcess.arguments }
}
