/// A test of tools as text: commands, and what they must write. CONTRIBUTING.md describes the format.
public struct Script: Sendable {
  /// The steps before the first case, with which every case begins.
  private var setUp: [Transcript.Step] = []
  private var cases: [(title: String, steps: [Transcript.Step])] = []
  private var files: [(name: String, text: String)] = []
  private let path: String

  /// Reads the script at a path in the checkout.
  public init(_ path: String) throws {
    self.path = path
    let lines = try readFile("\(checkout)/\(path)").split(separator: 10, omittingEmptySubsequences: false).dropLast()
    var steps: [Transcript.Step] = []
    // Empty lines are output only when more output follows them.
    var gap = 0
    var followsCommand = false
    func endCase() { if cases.isEmpty { setUp = steps } else { cases[cases.count - 1].steps = steps } }
    for (index, line) in lines.map({ String(decoding: $0, as: UTF8.self) }).enumerated() {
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
  }

  /// Runs each case in a new folder; returns a text for each failure.
  public func failures() throws -> [String] {
    try cases.flatMap { title, steps in
      let folder = TemporaryDirectory()
      for (name, text) in files { try folder.write(name, Array(text.utf8)) }
      return try Transcript(setUp + steps)
        .failures(
          in: folder, shell: "/bin/bash", environment: ["HYPERTOOLS_STORE": folder.file("store"), "CHECKOUT": checkout]
        )
        .map { "\(title)\n\(path):\($0)" }
    }
  }
}
