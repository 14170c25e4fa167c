import RegistryNode
import ToolKit

/// Compares the running node of a store with the installed tools. Installing a release restarts no node.
struct ReleaseCheck {
  static let remedy = "restart the node, so that it runs the installed release"

  private let report: NodeReport
  /// Nil unless a running node has answered: a stored heartbeat may be that of an earlier run.
  private let runningRelease: String?

  init(_ report: NodeReport) {
    self.report = report
    runningRelease = report.status.live?.nodes == nil ? nil : report.keys.local.flatMap(report.nodes.release)
  }

  /// How the running node is known to differ from these tools; nil if it is not.
  var difference: String? {
    if let runningRelease, runningRelease != Version.current {
      return "the node runs release \(runningRelease), but these tools are \(Version.current)"
    }
    // Two builds may have one release number, and only the stage for peers sends heartbeats.
    let processes = [report.processID] + report.stages.map(\.processID)
    let outdated = processes.compactMap(\.self).first { ProcessFiles(of: $0).runsReplacedProgram }
    return outdated.map {
      "process \($0) of the node still runs an old executable, which was replaced on disk after the process started"
    }
  }

  func warn() {
    guard let difference else { return }
    Messages.warning(difference)
    Messages.hint(Self.remedy)
  }

  /// - Throws: unless the node is known to run the release of these tools.
  func require() throws(ToolError) {
    guard report.isRunning else { throw ToolError(.negative, "no node is running on this store") }
    if let difference { throw ToolError(.negative, difference, hint: Self.remedy) }
    guard runningRelease != nil else {
      throw ToolError(.negative, "the node does not say which release it runs", hint: Self.remedy)
    }
  }
}
