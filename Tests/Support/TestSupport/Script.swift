/// A test of tools as text: commands, and what they must write. CONTRIBUTING.md describes the format.
public struct Script: Sendable {
  /// The steps before the first case, with which every case begins.
  private var setUp: [Transcript.Step] = []
  private var cases: [(title: String, steps: [Transcript.Step])] = []
  private var files: [(name: String, text: String)] = []
  /// For the line of each step, the indexes of the lines with its result.
  private var results: [Int: Range<Int>] = [:]
  private let lines: [String]
  private let path: String

  /// Reads the script at a path, which begins in the checkout unless it is absolute.
  public init(_ path: String) throws {
    self.path = path
    lines = linesOf(try readFile(path.hasPrefix("/") ? path : "\(checkout)/\(path)"))
    var steps: [Transcript.Step] = []
    // Empty lines are output only when more output follows them.
    var gap = 0
    var followsCommand = false
    func endCase() { if cases.isEmpty { setUp = steps } else { cases[cases.count - 1].steps = steps } }
    for (index, line) in lines.enumerated() {
      if line.hasPrefix("-- "), line.hasSuffix(" --") {
        files.append((String(line.dropFirst(3).dropLast(3)), ""))
      } else if !files.isEmpty {
        files[files.count - 1].text += line + "\n"
      } else if line.isEmpty {
        gap += 1
      } else if line.hasPrefix("== ") {
        endCase()
        cases.append((String(line.dropFirst(3)), []))
        steps = []
      } else if line.hasPrefix("$ ") {
        steps.append(Transcript.Step(String(line.dropFirst(2)), line: index + 1))
        steps[steps.count - 1].errors = []
        results[index + 1] = index + 1..<index + 1
        (gap, followsCommand) = (0, true)
      } else if line.hasPrefix("#"), gap > 0 || steps.isEmpty {
        continue
      } else if var step = steps.popLast() {
        followsCommand = followsCommand && gap == 0 && (line + " ").hasPrefix("> ")
        if followsCommand {
          step.command += "\n" + line.dropFirst(2)
        } else if (line + " ").hasPrefix("! ") {
          step.errors?.append(String(line.dropFirst(2)))
        } else if line.hasPrefix("["), line.hasSuffix("]"), let status = Int(line.dropFirst().dropLast()) {
          step.status = status
        } else {
          step.output += Array(repeating: "", count: gap) + [line]
        }
        results[step.line] = (followsCommand ? index + 1 : results[step.line]?.lowerBound ?? index)..<index + 1
        steps.append(step)
        gap = 0
      } else {
        throw CommandError("\(path):\(index + 1): expected a command, found: \(line)")
      }
    }
    endCase()
    if cases.isEmpty || cases.contains(where: \.steps.isEmpty) {
      throw CommandError("\(path): a case is missing or empty")
    }
    for step in setUp + cases.flatMap(\.steps) {
      guard let list = step.unjudgedList else { continue }
      throw CommandError("\(path):\(step.line): `\(list)` can fail unnoticed; end the step there, or use `;` or `if`")
    }
  }

  /// Whether a line that stands among the results of a step is always read as standard output.
  static func isOutput(_ line: String) -> Bool {
    !["-- ", "== ", "$ ", "> ", "! ", "#"].contains { (line + " ").hasPrefix($0) }
      && !(line.hasPrefix("[") && Int(line.dropFirst().dropLast()) != nil)
  }

  /// Runs each case whose title contains `part`, in a new folder.
  public func failures(ofCases part: String = "") throws -> [Transcript.Failure] {
    let chosen = cases.filter { part.isEmpty || $0.title.contains(part) }
    if chosen.isEmpty { throw CommandError("\(path): no title of a case contains: \(part)") }
    return try chosen.flatMap { title, steps in
      let folder = TemporaryDirectory()
      for (name, text) in files { try folder.write(name, Array(text.utf8)) }
      let environment = ["HYPERTOOLS_STORE": folder.file("store"), "CHECKOUT": checkout]
      return try Transcript(setUp + steps).failures(in: folder, shell: "/bin/bash", environment: environment).map {
        var failure = $0
        failure.description = "✘ \(title)\n\(path):\($0)"
        return failure
      }
    }
  }

  /// The text of the script, with what was found in place of what was expected.
  public func text(correcting failures: [Transcript.Failure]) -> String {
    var lines = lines
    // A step before the first case fails in each of them.
    let corrections = Dictionary(failures.map { ($0.line, $0.correction) }) { $0 ?? $1 }
    for line in corrections.keys.sorted(by: >) {
      if let range = results[line], case let correction?? = corrections[line] { lines[range] = correction[...] }
    }
    return lines.map { $0 + "\n" }.joined()
  }
}
