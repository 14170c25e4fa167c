import ArgumentParser
import NodeToolKit
import RegistryNode
import ToolKit

struct StageOptionsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stage-options", abstract: "Print the options of `run` that apply to one stage, quoted for a shell.",
    shouldDisplay: false)

  @Argument(help: "The stage: peers, order or calls. Also init, check (for `rpc-serve --check`) or last-run.")
  var stage: String

  @Argument(parsing: .postTerminator, help: "The options of `registry-admin run`, given after --.")
  var words: [String] = []

  private static let ofInit: Set = [
    "-b", "--base", "--bootstrap", "--schema", "--join", "--join-file", "--private", "--public", "--system", "--hex",
    "--no-create", "--needs-init",
  ]

  func run() throws {
    if stage == "last-run" { return try compareWithLastRun() }
    let words = try words.contains("--saved") ? RunCommand.parse(words).addingSavedOptions(to: words) : words
    guard NodeStage(rawValue: stage) != nil || stage == "init" || stage == "check" else {
      throw ValidationError("no stage is called \(stage)")
    }
    // A value goes where its option goes. A word without one is left to the check.
    var isTaken = stage == "check"
    var taken = words.filter { word in
      if word.hasPrefix("-"), word != "-" { isTaken = takes(String(word.prefix { $0 != "=" }), among: words) }
      return isTaken
    }
    if stage == "check" {
      taken += RunCommand.plan(
        joins: words.contains { $0.hasPrefix("--join") || ["--no-create", "--needs-init"].contains($0) },
        starts: !words.contains("--check") && !words.contains("--version"))
    }
    if stage == "init", let option = RunCommand.optionForStrangers(among: words) {
      taken.append("--option-for-strangers=\(option)")
    }
    try Output.standard().line(taken.map(SafeText.word).joined(separator: " "))
  }

  /// No stage has all options of its node, so none can do this.
  private func compareWithLastRun() throws {
    let command = try RunCommand.parse(words)
    let directory = try command.location.resolve().path
    guard NodeLock.holder(directory: directory) == nil else { return }
    guard !words.contains("-q"), !words.contains("--quiet") else { return }
    if command.usesSavedOptions { return try RunCommand.parse(command.addingSavedOptions(to: words)).warnOfLosses() }
    command.warnOfUnusedOptions(given: words)
    command.warnOfLosses()
  }

  private func takes(_ option: String, among words: [String]) -> Bool {
    if Self.ofInit.contains(option) { return stage == "init" }
    if stage == "init", option == "--listen" || option.hasPrefix("--cluster") {
      return words.contains { $0.hasPrefix("--cluster") }
    }
    return NodeStage(rawValue: stage)?.takes(option)
      ?? (stage == "check" || NodeStage.allCases.allSatisfy { $0.takes(option) })
  }
}
