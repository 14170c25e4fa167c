import JSON
import ToolKit

/// Checks all requests of a batch without sending any, and reports each invalid one with its line.
struct BatchCheck {
  let coding: MethodCoding
  let options: OutputOptions

  func run() throws -> ExitStatus {
    var reader = try InputThread.requests(coding)
    let output = Output.standard()
    var (good, bad) = (0, 0)
    var encoder = BatchEncoder(coding, isCheck: true)
    while let item = try reader.next() {
      guard let problem = encoder.request(item).problem else {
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
    if good + bad == 0 { Messages.warning("standard input has no request") }
    return bad == 0 ? .success : .usage
  }
}
