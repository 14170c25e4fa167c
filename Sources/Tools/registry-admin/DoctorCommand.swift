import ArgumentParser
import ToolKit

struct DoctorCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor", abstract: "Check this machine and the store for problems, and suggest fixes.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(help: "Check only the newest signature of each log, not every page and block of the store.")
  var quick = false

  func run() throws {
    let output = Output.standard()
    var findings: [Finding] = []
    let checkup = Checkup(directory: try location.resolve().path, isThorough: !quick, options: options) { finding in
      findings.append(finding)
      if options.json { return try output.line(finding.object) }
      if !output.isBrief { try FindingsText.write(finding, to: output) }
    }
    // The brief form begins with the answer, so it waits for the last check.
    let isHeldBack = output.isBrief && !options.json
    do { try checkup.run(location) } catch  where isHeldBack {
      for finding in findings { try FindingsText.write(finding, to: output) }
      throw error
    }
    if isHeldBack { try FindingsText.writeBrief(findings, to: output) }
    try output.flush()
    let status = findings.status
    if status != .success { throw ExitCode(status.rawValue) }
  }
}
