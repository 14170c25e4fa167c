import TestSupport

/// The examples of a page: in its literal blocks, lines `$ command`, each followed by the expected output.
///
/// All commands of a page run in one shell, one after the other, in an empty folder, so that an example can use the
/// files of an earlier one. Output is compared line by line, including stderr; a line `...` stands for any number of
/// lines, and `…` for any text within a line. A command must succeed unless the next one is `echo $?`. After a command
/// in the background, the script waits until all lines shown on the page have appeared, as a reader would.
struct ManualExamples {
  struct Example {
    var command: String
    var output: [String]
  }

  var examples: [Example] = []

  init(page: String) {
    var isLiteral = false
    var continues = false
    for line in page.split(separator: "\n", omittingEmptySubsequences: false) {
      if line.hasPrefix(".Bd -literal") {
        isLiteral = true
      } else if line.hasPrefix(".Ed") {
        isLiteral = false
      } else if isLiteral {
        let text = ManualExamples.unescape(String(line))
        if continues {
          examples[examples.count - 1].command += "\n" + text
          continues = text.hasSuffix("\\")
        } else if text.hasPrefix("$ ") {
          examples.append(Example(command: String(text.dropFirst(2)), output: []))
          continues = text.hasSuffix("\\")
        } else if !examples.isEmpty {
          examples[examples.count - 1].output.append(text)
        }
      }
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

  /// Runs all examples, by default in a new folder; returns a text for each failure.
  func failures(in work: TemporaryDirectory = TemporaryDirectory()) throws -> [String] {
    let folder = TemporaryDirectory()
    var script = "last=0\n"
    for (number, example) in examples.enumerated() {
      script += "(exit $last)\n{ \(example.command)\n} >'\(folder.path)/\(number).out' 2>&1 </dev/null\n"
      script += "last=$?\necho $last >'\(folder.path)/\(number).status'\n"
      let shown = example.output.count { $0 != "..." }
      if example.command.hasSuffix("&"), shown > 0 {
        script += "while [ $(wc -l <'\(folder.path)/\(number).out') -lt \(shown) ]; do sleep 0.05; done\n"
      }
    }
    // Stop the servers that the page leaves running.
    script += "jobs -p >'\(folder.path)/jobs'; kill $(cat '\(folder.path)/jobs') 2>/dev/null; wait\n"
    try folder.write("script", Array(script.utf8))
    let path = "\(Command.toolFolder):/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin"
    _ = try Command(
      "/bin/sh", [folder.file("script")],
      environment: [
        "PATH": path, "HOME": work.path, "TMPDIR": folder.path, "XDG_DATA_HOME": "", "XDG_CONFIG_HOME": "",
        "NO_COLOR": "1", "HYPERTOOLS_BIN": Command.toolFolder,
      ],
      folder: work.path, timeoutMilliseconds: 300_000
    ).run()

    var failures: [String] = []
    for (number, example) in examples.enumerated() {
      let output = String(decoding: try readFile(folder.file("\(number).out")), as: UTF8.self)
      let status = String(decoding: try readFile(folder.file("\(number).status")), as: UTF8.self)
      var lines = output.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
      if lines.last == "" { lines.removeLast() }
      if !ManualExamples.matches(lines[...], example.output[...]) {
        failures.append("$ \(example.command)\nexpected:\n\(example.output.joined(separator: "\n"))\nfound:\n\(output)")
      }
      let isAsked = number + 1 < examples.count && examples[number + 1].command.hasPrefix("echo $?")
      if status != "0\n", !isAsked { failures.append("$ \(example.command)\nended with status \(status)\(output)") }
    }
    return failures
  }

  private static func matches(_ found: ArraySlice<String>, _ expected: ArraySlice<String>) -> Bool {
    guard let first = expected.first else { return found.isEmpty }
    if first == "..." {
      return (found.startIndex...found.endIndex).contains { matches(found[$0...], expected.dropFirst()) }
    }
    guard let line = found.first, isLike(line[...], first[...]) else { return false }
    return matches(found.dropFirst(), expected.dropFirst())
  }

  private static func isLike(_ line: Substring, _ pattern: Substring) -> Bool {
    guard let gap = pattern.firstIndex(of: "…") else { return line == pattern }
    guard line.hasPrefix(pattern[..<gap]) else { return false }
    let rest = line.dropFirst(pattern[..<gap].count)
    let next = pattern[gap...].dropFirst()
    return next.isEmpty || rest.indices.contains { isLike(rest[$0...], next) }
  }
}
