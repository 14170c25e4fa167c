/// The examples of a page: in its literal blocks, lines `$ command`, each followed by what a terminal shows. A command
/// must succeed unless the next one is `echo $?`.
extension Transcript {
  /// Reads the examples of a manual page.
  public init(page: String) {
    self.init([])
    var isLiteral = false
    var continues = false
    for (index, line) in page.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
      if line.hasPrefix(".Bd -literal") {
        isLiteral = true
      } else if line.hasPrefix(".Ed") {
        isLiteral = false
      } else if isLiteral {
        let text = Self.unescape(String(line))
        if continues {
          steps[steps.count - 1].command += "\n" + text
          continues = text.hasSuffix("\\")
        } else if text.hasPrefix("$ ") {
          if text.hasPrefix("$ echo $?"), !steps.isEmpty { steps[steps.count - 1].status = nil }
          steps.append(Step(String(text.dropFirst(2)), line: index + 1))
          continues = text.hasSuffix("\\")
        } else if !steps.isEmpty {
          steps[steps.count - 1].output.append(text)
        }
      }
    }
    for index in steps.indices where steps[index].command.hasSuffix("&") && steps[index].output.contains("...") {
      (steps[index].awaited, steps[index].output) = (steps[index].output.filter { $0 != "..." }, ["..."])
    }
  }

  /// Reads the examples of a Markdown page: its blocks ```` ```console ````.
  init(document: String) {
    var page = ""
    for line in document.split(separator: "\n", omittingEmptySubsequences: false) {
      switch line {
      case "```console": page += ".Bd -literal\n"
      case "```": page += ".Ed\n"
      default: page += line.replacing("\\", with: "\\e") + "\n"
      }
    }
    self.init(page: page)
  }

  /// Replaces the escapes of mdoc.
  static func unescape(_ line: String) -> String {
    var text = ""
    var rest = Substring(line)
    let escapes: [(String, String)] = [
      ("\\e", "\\"), ("\\-", "-"), ("\\&", ""), ("\\(aq", "'"), ("\\(ga", "`"), ("\\(dq", "\""), ("\\(ha", "^"),
      ("\\(ti", "~"),
    ]
    while let first = rest.first {
      if first == "\\", let escape = escapes.first(where: { rest.hasPrefix($0.0) }) {
        text += escape.1
        rest = rest.dropFirst(escape.0.count)
      } else {
        text.append(first)
        rest = rest.dropFirst()
      }
    }
    return text
  }
}
