import ArgumentParser
import ToolKit

struct DoctorCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor", abstract: "Check this machine and the store for problems, and suggest fixes.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(help: "Check only the heads of logs, not every page and block of the store.")
  var quick = false

  func run() throws {
    let output = Output.standard()
    var findings: [Finding] = []
    let checkup = Checkup(directory: try location.resolve().path, isThorough: !quick, options: options) { finding in
      findings.append(finding)
      if options.json { return try output.line(finding.object) }
      let label = finding.result.rawValue.padded(to: 4)
      try output.line("\(label)  \(finding.check.padded(to: 8))  \(SafeText.line(finding.text))", hangingBy: 16)
      if let hint = finding.hint.map(QuotedCommands.own.completed) {
        try output.line("                hint: \(SafeText.line(hint))", hangingBy: 16)
      }
    }
    try checkup.run(location)
    try output.flush()
    let status = findings.status
    if status != .success { throw ExitCode(status.rawValue) }
  }
}

extension String {
  fileprivate func padded(to width: Int) -> String { self + String(repeating: " ", count: max(0, width - count)) }
}
