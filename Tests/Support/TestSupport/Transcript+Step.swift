extension Transcript {
  /// A command, and what it is expected to write. Output is compared line by line; a line `...` stands for any number of
  /// lines, and `…` for any text within a line.
  public struct Step: Sendable {
    public var command: String
    public var output: [String] = []
    /// The lines of standard error; nil when they are among ``output``, as on a terminal.
    public var errors: [String]?
    /// Lines that a command in the background must write before the next step begins, in any order.
    var awaited: [String] = []
    /// Nil for any status.
    public var status: Int? = 0
    /// Where the step is written, for the report of a failure.
    public var line: Int

    public init(_ command: String, line: Int) {
      self.command = command
      self.line = line
    }

    /// The result as a script writes it.
    var lines: [String] {
      output + (errors ?? []).map { "! " + $0 } + (status.flatMap { $0 == 0 ? nil : ["[\($0)]"] } ?? [])
    }

    var text: String { lines.map { $0 + "\n" }.joined() }

    func accepts(_ found: Step) -> Bool {
      matches(found.output[...], output[...]) && matches((found.errors ?? [])[...], (errors ?? [])[...])
        && found.status == status ?? found.status
    }

    /// A step that accepts what was found, with the patterns of this one that still fit.
    func corrected(to found: Step) -> Step {
      func mend(_ expected: [String], _ found: [String], escape: (String) -> String) -> [String] {
        if matches(found[...], expected[...]) { return expected }
        if let gap = expected.firstIndex(of: "...") {
          let rest = Array(expected[(gap + 1)...])
          let end = rest.contains("...") ? found.dropFirst(gap) : found.dropFirst(gap).suffix(rest.count)
          return mend(Array(expected[..<gap]), Array(found.prefix(gap)), escape: escape) + ["..."]
            + mend(rest, Array(end), escape: escape)
        }
        return found.map { line in
          expected.contains(line) ? line : expected.first { $0 != "…" && isLike(line, $0) } ?? escape(line)
        }
      }
      var step = found
      step.errors = mend(errors ?? [], found.errors ?? []) { $0 }
      step.output = mend(output, found.output) { Script.isOutput($0) ? $0 : "…" + $0.dropFirst() }
      if step.output.last == "" { step.output[step.output.count - 1] = "…" }
      return step
    }
  }
}

private func matches(_ found: ArraySlice<String>, _ expected: ArraySlice<String>) -> Bool {
  guard let first = expected.first else { return found.isEmpty }
  if first == "..." {
    return (found.startIndex...found.endIndex).contains { matches(found[$0...], expected.dropFirst()) }
  }
  guard let line = found.first, isLike(line, first) else { return false }
  return matches(found.dropFirst(), expected.dropFirst())
}

/// Compares bytes, so that two spellings of `é` differ.
private func isLike(_ line: String, _ pattern: String) -> Bool {
  isLike(Array(line.utf8)[...], Array(pattern.utf8)[...])
}

private func isLike(_ line: ArraySlice<UInt8>, _ pattern: ArraySlice<UInt8>) -> Bool {
  guard let gap = pattern.firstRange(of: "…".utf8) else { return line == pattern }
  let (start, next) = (pattern[..<gap.lowerBound], pattern[gap.upperBound...])
  guard line.starts(with: start) else { return false }
  let rest = line.dropFirst(start.count)
  return (rest.startIndex...rest.endIndex).contains { isLike(rest[$0...], next) }
}
