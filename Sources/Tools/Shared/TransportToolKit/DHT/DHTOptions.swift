public import ArgumentParser
public import ByteCoding
public import ToolKit

/// `--dht`, from the command line, the environment, or the configuration file. By default there is none: the tools speak
/// to nobody unasked.
public struct DHTOptions: ParsableArguments {
  @Option(
    name: .customLong("dht"),
    help: ArgumentHelp(
      "The DHT in which peers find each other: \"public\", \"none\", or the "
        + "HOST:PORT of DHT nodes (default: $HYPERTOOLS_DHT, else none).",
      valueName: "nodes"))
  package var choice: DHTChoice?

  public init() {}

  package init(choice: DHTChoice?) { self.choice = choice }

  package var isOnCommandLine: Bool { choice != nil }

  /// The addresses of the nodes; empty when no DHT is chosen.
  ///
  /// - Throws: when none of their names has an address.
  public func nodes() throws(ToolError) -> [SocketAddress<IPv4Address>] { try nodes(waits: false).addresses }

  /// The nodes for a server. It starts even if none of their names has an address yet.
  package func serverNodes() throws(ToolError) -> DHTNodes { try nodes(waits: true) }

  private func nodes(waits: Bool) throws(ToolError) -> DHTNodes {
    switch try chosen() {
    case .nobody: .none
    case .public: DHTNodes(DHTChoice.publicNodes)
    case .nodes(let hosts): try .named(hosts, waits: waits)
    }
  }

  private func chosen() throws(ToolError) -> DHTChoice {
    if let choice { return choice }
    let settings = try Settings()
    guard let text = settings.value(.dht) else { return .nobody }
    guard let choice = DHTChoice(argument: text) else {
      throw ToolError(
        .usage, "\(settings.place(of: .dht)): invalid value for the DHT: \(text)",
        hint: "give none, public, or the HOST:PORT of DHT nodes, separated by commas")
    }
    return choice
  }
}

extension ToolError {
  /// No DHT is chosen, and something needs one.
  public static func noDHT(_ message: String = "no DHT is configured") -> ToolError {
    let variable = Settings.Name.dht.variable
    return ToolError(
      .usage, message,
      hint: "use --dht HOST:PORT, set \(variable), or write dht = HOST:PORT into the configuration file")
  }

  /// A server is named by its key alone, but no DHT is chosen.
  public static func noDHT(_ server: ServerArgument) -> ToolError {
    noDHT("the server \(server) was given without an address, and no DHT is configured in which to look it up")
  }
}
