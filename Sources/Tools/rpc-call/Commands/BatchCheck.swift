import JSON
import ToolKit

/// Checks all requests of a batch without sending any, and reports each invalid one with its line.
struct BatchCheck {
  /// How many invalid requests a batch names when it refuses to begin.
  private static let shownCount = 10

  let lookup: MethodLookup
  let options: OutputOptions
  let isAtomic: Bool

  func run(_ input: RequestInput) throws -> ExitStatus {
    if lookup.presumesRegistry {
      _ = try lookup.reconsider(fitsNothing: false)
    }
    input.restart(lookup, readsRecords: false)
    if InputPart(input, count: 1, keepsGoing: false).hasProblem { _ = try lookup.reconsider(fitsNothing: true) }
    input.restart(lookup, readsRecords: lookup.hasAnswer)
    input.settle()
    let output = Output.standard()
    var (good, bad) = (0, 0)
    var write = AtomicWrite()
    while let request = try input.next(isCheck: true) {
      guard let problem = try request.problem ?? (isAtomic ? write.add(request) : nil) else {
        good += 1
        continue
      }
      bad += 1
      if options.json {
        try output.line(["ok": false, "line": .integer(Int64(problem.line)), "error": .string(problem.cause)])
      } else {
        try output.line("line \(problem.line): \(problem.cause)")
      }
    }
    if options.json {
      try output.line(["ok": .bool(bad == 0), "requests": .integer(Int64(good)), "bad": .integer(Int64(bad))])
    } else {
      try output.line(
        "\(counted(good, "request is", "requests are")) valid, \(counted(bad, "is", "are")) not; nothing was sent")
    }
    try output.flush()
    if bad == 0 { input.tellAccount() }
    if good + bad == 0 { Messages.warning("\(StandardInput.name) contains no request") }
    if good == 0, bad > 0 { lookup.hints.forEach(Messages.hint) }
    return bad == 0 ? .success : .usage
  }

  /// Reads all of the input, and throws unless all requests are valid.
  ///
  /// - Parameter take: gets each valid request, and may find a problem in it.
  static func require(
    _ input: RequestInput, hint: String = "--check lists all invalid requests, and --keep-going sends the valid ones",
    take: (CallRequest) throws -> InputProblem? = { _ in nil }
  ) throws {
    var (count, hasDoubt) = (0, false)
    while let request = try input.next() {
      guard let problem = try request.problem ?? take(request) else { continue }
      input.settle()
      (count, hasDoubt) = (count + 1, hasDoubt || problem.isDoubt)
      if count <= shownCount { Messages.error("\(problem)") }
    }
    guard count > 0 else { return }
    throw ToolError(
      .usage, "\(counted(count, "request is", "requests are")) invalid; nothing was sent",
      hints: [hint] + (hasDoubt ? [InputProblem.hintForDoubts] : []))
  }
}
