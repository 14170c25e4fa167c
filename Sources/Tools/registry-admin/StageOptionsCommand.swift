import ArgumentParser
import NodeToolKit
import RegistryNode
import ToolKit

struct StageOptionsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stage-options", abstract: "Print those options of run that a stage takes, quoted for a shell.",
    shouldDisplay: false)

  @Argument(help: "peers, order or calls; init; check, for `rpc-serve --check`; or last-run.")
  var stage: String

  @Argument(parsing: .postTerminator, help: "The options of run.")
  var words: [String] = []

  private static let ofInit: Set = [
    "-b", "--base", "--bootstrap", "--schema", "--join", "--join-file", "--private", "--system", "--hex",
  ]

  func run() throws {
    if stage == "last-run" { return try compareWithLastRun() }
    guard NodeStage(rawValue: stage) != nil || stage == "init" || stage == "check" else {
      throw ValidationError("no stage is called \(stage)")
    }
    // A value goes where its option goes. A word without one is left to the check.
    var isTaken = stage == "check"
    var taken = words.filter { word in
      if word.hasPrefix("-"), word != "-" { isTaken = takes(String(word.prefix { $0 != "=" })) }
      return isTaken
    }
    if stage == "check", words.contains(where: { $0.hasPrefix("--join") }) { taken.append("--joins") }
    if stage == "check", words.contains("--private") { taken.append("--founds-private") }
    try Output.standard().line(taken.map(SafeText.word).joined(separator: " "))
  }

  /// No stage has all options of its node, so none can do this.
  private func compareWithLastRun() throws {
    let command = try RunCommand.parse(words)
    let directory = try command.location.resolve().path
    guard NodeLock.holder(directory: directory) == nil else { return }
    if !words.contains("-q"), !words.contains("--quiet") { command.warnOfLosses() }
    LastRun(directory: directory).propose(try OptionList(words: command.serverOptions))
  }

  private func takes(_ option: String) -> Bool {
    if Self.ofInit.contains(option) { return stage == "init" }
    if stage == "init", option == "--listen" || option.hasPrefix("--cluster") {
      return words.contains { $0.hasPrefix("--cluster") }
    }
    return NodeStage(rawValue: stage)?.takes(option)
      ?? (stage == "check" || NodeStage.allCases.allSatisfy { $0.takes(option) })
  }
}
