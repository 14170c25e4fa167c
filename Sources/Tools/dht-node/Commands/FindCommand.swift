import ArgumentParser
import ToolKit

struct FindCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "find", abstract: "Show which peers announce a key, and which DHT nodes list them.")

  @OptionGroup var search: SearchOptions

  @Argument(help: "A server key, or a topic under which peers announce themselves.")
  var key: KeyArgument

  func run() throws { try search.run(PeerSearch(server: key.key, topic: key.key)) }
}
