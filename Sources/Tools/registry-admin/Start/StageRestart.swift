import ArgumentParser
import Corestore
import Glibc
import NodeToolKit
import RegistryNode
import ToolKit

/// `run --stage`: replaces this process with a stage of the store's node, which gets the options of its last run.
struct StageRestart {
  let stage: NodeStage
  let directory: String

  /// - Parameters:
  ///   - given: options that replace those of the same name.
  ///   - dropped: the names of options to leave out.
  func run(given: OptionList, dropped: [String]) throws {
    guard let last = try NodeRecord(directory: directory).optionsForRestart(of: stage) else {
      throw ToolError(
        .refused,
        "cannot restart the stage \(stage.rawValue), because no options of "
          + "an earlier run are recorded in \(directory)",
        hint: "run \(here: stage.command) with the options that the stage needs")
    }
    let options = last.filter { !dropped.contains($0.name) }.updated(with: given.absolute)
    // The record has these settings as options, if the stage had them.
    for setting in OptionList.settings { unsetenv(setting.variable) }
    if try options.addingSettings(of: stage, { try Settings().value($0) }) != options {
      // The configuration file would give the stage a setting that it did not have.
      setenv("HYPERTOOLS_CONFIG", "/dev/null", 1)
    }
    let command = stage.command.split(separator: " ").map(String.init)
    // A command may hold a secret.
    let shown = options.options.map { $0.isCommand ? $0.name + " …" : $0.description }.joined(separator: " ")
    if !shown.isEmpty, !options.has("--json") {
      Messages.note("running the stage \(stage.rawValue) with the options \(shown)")
    }
    try RunCommand.become(command + ["--store", Folder.absolute(directory)] + options.words + Messages.arguments)
  }
}

extension NodeStage: ExpressibleByArgument {}
