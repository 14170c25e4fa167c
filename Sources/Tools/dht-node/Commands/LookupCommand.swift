import ArgumentParser
import HypercoreCrypto
import ToolKit

struct LookupCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lookup", abstract: "Show which peers announce that they have a log, a registry or its view.")

  @OptionGroup var search: SearchOptions

  @Argument(help: "The key of the log, registry or view.")
  var key: KeyArgument

  func run() throws { try search.run(PeerSearch(topic: discoveryKey(of: key.key))) }
}
