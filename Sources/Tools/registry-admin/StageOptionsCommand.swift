import ArgumentParser
import NodeToolKit
import RegistryNode
import ToolKit

struct StageOptionsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stage-options", abstract: "Print the options of `run` that apply to one stage, quoted for a shell.",
    shouldDisplay: false)

  @Argument(help: "The stage: peers, order or calls. Also init, or check (for `rpc-serve --check`).")
  var stage: String

  @Argument(parsing: .postTerminator, help: "The options of `registry-admin run`, given after --.")
  var words: [String] = []

  func run() throws {
    let takers: NodeSetting.Takers =
      switch stage {
      case "init": [.founding, .report]
      case "check": .init(only: nil)
      default: .init(only: try named())
      }
    let given = try OptionList(words: words)
    // While a new node waits for its cluster, `init` listens in the node's place.
    let listens = stage == "init" && given.has("--cluster")
    let taken = given.filter { option in
      // An option is removed by its own stage, so the option stays if that stage fails to start.
      let removed = option.setting.value.kind == .option ? option.value.flatMap(NodeSetting.named) : nil
      let isOfOtherStage = removed.map { $0.isTaken(by: nil) && $0.takers.isDisjoint(with: takers) } == true
      return !option.setting.takers.isDisjoint(with: takers) && !isOfOtherStage || listens && option.name == "--listen"
    }
    try Output.standard().line(taken.text)
  }

  private func named() throws -> NodeStage {
    guard let known = NodeStage(rawValue: stage) else { throw ValidationError("no stage is called \(stage)") }
    return known
  }
}
