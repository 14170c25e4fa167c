import Autobase
import NodeToolKit
import Registry
import RegistryNode
import ToolKit

/// The state of a node as `doctor` shows it. Its verdict warns exactly when `status --check` fails.
struct RegistryFindings {
  let report: NodeReport
  let options: OutputOptions

  var all: [Finding] {
    let names = report.nodes.shortNames(options)
    var verdict = verdict
    verdict.health = report.summary(names, report.rows(options))
    return (database + waits + members + backups + privacy + release + [verdict]).map { finding in
      var finding = finding
      finding.briefText = names.shortened(finding.text)
      return finding
    }
  }

  private var database: [Finding] {
    guard let definition = report.schema.own else { return [] }
    let wrong = definition.wrongPrograms(in: report.storage).map {
      Finding.warn("database", $0, hint: "see hdb-program(5)")
    }
    return [.ok("database", definition.title)] + wrong
      + report.schema.gaps.map { .warn("database", $0.text, hint: $0.remedy) }
      + definition.missingPrograms(in: report.storage).map {
        .warn("database", "the executable \($0) is missing", hint: Definition.fetchAdvice)
      }
  }

  private var waits: [Finding] {
    guard !report.status.waits.isEmpty else { return [.ok(report.schema.noun, "everything is indexed and signed")] }
    return report.status.waits.map { wait in
      Finding(
        check: report.schema.noun, result: wait.isLasting ? .warn : .ok,
        text: "waits for \(report.text(of: wait))", isNotice: true)
    }
  }

  private var members: [Finding] {
    let keys = report.members.filter { !$0.member.isRemoved }.map(\.key)
    guard report.nodes.isMeasured else {
      return [.ok("members", "\(keys.count) members; only a running node knows which are up")]
    }
    let problems = report.status.memberProblems.map { problem in
      if ![.silent, .quorum, .stalled].contains(problem.knownReason) {
        return Finding(check: "members", result: .warn, text: report.text(of: problem))
      }
      let moved = NodeWait.newAddressAdvice
      let hint =
        problem.knownReason == .silent
        ? "start that member; \(moved); if it is permanently lost, replace it with "
          + "\(here: "registry-admin rotate \(options.text(problem.keys[0])) NEW")"
        : "start the missing indexers; \(moved); if they are permanently lost, run "
          + "\(here: "registry-admin recover-quorum --dry-run")"
      return Finding.warn("members", report.text(of: problem), hint: hint)
    }
    guard problems.isEmpty else { return problems }
    let up = keys.filter { report.nodes.presence($0) == .up }.count
    return [.ok("members", up == keys.count ? "all \(up) are up" : "\(up) of \(keys.count) are known to be up")]
  }

  private var backups: [Finding] {
    guard let neglect = report.status.clusterBackup?.neglect else { return [] }
    return [.warn("backup", neglect, hint: QuotedCommand.aimingAll(in: ClusterBackupStatus.remedy, at: .here))]
  }

  private var privacy: [Finding] {
    report.access.isUnchosen ? [.warn("privacy", KnownAccess.unchosenProblem, hint: KnownAccess.unchosenRemedy)] : []
  }

  private var release: [Finding] {
    guard let difference = ReleaseCheck(report).difference else { return [] }
    return [.warn("release", difference, hint: ReleaseCheck.remedy)]
  }

  private var verdict: Finding {
    guard !report.problems.isEmpty else { return .ok("verdict", "the node runs and reports no problem") }
    let reasons = Set(report.problems.map(\.reason)).sorted().joined(separator: ", ")
    return .warn(
      "verdict", "these problems need an operator: \(reasons)",
      hint: report.isRunning
        ? nil : "no node is running on this store: \(SavedOptions(directory: report.storage).startCommand) starts it")
  }
}
