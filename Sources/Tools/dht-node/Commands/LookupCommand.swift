import ArgumentParser
import HypercoreCrypto
import ToolKit

struct LookupCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lookup", abstract: "Show which peers announce a log, a database or its view.")

  @OptionGroup var search: SearchOptions

  @Argument(help: "The key of a log, a base key, or a view key.")
  var key: KeyArgument

  func run() throws { try search.run(PeerSearch(topic: discoveryKey(of: key.key))) }
}
