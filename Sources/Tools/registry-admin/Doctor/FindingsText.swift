import ToolKit

/// The findings of `doctor` for people.
enum FindingsText {
  /// The columns before the text of a finding.
  private static let indent = 16

  static func write(_ finding: Finding, to output: Output) throws {
    let text = output.isBrief ? finding.briefText ?? finding.text : finding.text
    let label = padded(finding.result.rawValue, to: 4) + "  " + padded(finding.check, to: 8)
    let tone: Tone? = finding.result == .fail ? .problem : finding.result == .warn ? .warning : nil
    try output.line("\(label)  \(SafeText.line(text))", tone: tone, hangingBy: indent)
    guard var hint = finding.hint else { return }
    if output.isBrief, finding.isHintCommand { hint = "`\(hint)`" }
    try output.line(padded("", to: indent) + "hint: \(SafeText.line(hint))", hangingBy: indent)
  }

  /// Writes the answer first, then the findings that ask for something, and of the other checks only the names.
  static func writeBrief(_ findings: [Finding], to output: Output) throws {
    let (line, tone) = answer(findings)
    try output.line(line, tone: tone)
    try output.line()
    let notable = [.fail, .warn, .ok].flatMap { result in
      findings.filter { $0.result == result && (result != .ok || $0.isNotice) }
    }
    for finding in notable { try write(finding, to: output) }
    let passed = checks(of: findings).filter { check in !notable.contains { $0.check == check } && check != "verdict" }
    if !passed.isEmpty {
      try output.line("ok    " + passed.joined(separator: ", "), hangingBy: 6)
      try output.line("      (--full shows the result of each of these checks)")
    }
    guard findings.contains(where: { $0.health?.hasWarnings == true }) else { return }
    try output.line("\(here: "registry-admin status") shows all warnings about the node.", hangingBy: 0)
  }

  /// The first line. It begins with "Problem" if a check has failed, or if `status --check` would fail.
  private static func answer(_ findings: [Finding]) -> (line: String, tone: Tone?) {
    let failed = checks(of: findings.filter { $0.result == .fail })
    let health = findings.compactMap(\.health).first
    guard failed.isEmpty else {
      let problem = "Problem: \(counted(failed.count, "check has", "checks have")) failed: \(listed(failed, "and"))."
      return ([problem, health?.signingText].compactMap(\.self).joined(separator: " "), .problem)
    }
    let warnings = findings.filter { $0.result == .warn }
    guard var health else {
      // The checks have ended before the node's health, and the last warning says why.
      return ("Problem: \(warnings.last?.text ?? "the store could not be checked").", .problem)
    }
    if !warnings.isEmpty { health.hasWarnings = true }
    return (health.line, health.tone)
  }

  /// The names of the checks, each once.
  private static func checks(of findings: [Finding]) -> [String] {
    var seen: Set<String> = []
    return findings.map(\.check).filter { seen.insert($0).inserted }
  }

  private static func padded(_ text: String, to width: Int) -> String {
    text + String(repeating: " ", count: max(0, width - text.count))
  }
}
