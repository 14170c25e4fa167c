public import ByteCoding
import Glibc
import Synchronization
public import ToolKit
public import Transport

extension TransportLoop {
  /// Starts the thread that runs the connections.
  ///
  /// - Throws: an error with status 7 when the process cannot open the files that it needs.
  public static func forTool() throws(ToolError) -> TransportLoop {
    do { return try start() } catch { throw ToolError(.localIO, "\(error)", hint: OpenFiles.hint) }
  }

  /// Lets the connections of this loop find servers by their keys, if there are any without an address. Otherwise the DHT
  /// is not touched.
  ///
  /// - Throws: a usage error when no DHT is chosen.
  public func find(_ servers: [ServerArgument], in options: DHTOptions) throws(ToolError) {
    guard dht == nil, let server = servers.first(where: { $0.address == .dht }) else { return }
    let nodes = try options.nodes()
    guard !nodes.isEmpty else { throw .noDHT(server) }
    try join(nodes, relayFolder: Settings.cacheFolder.map { $0 + "/relays" })
  }

  /// Opens this program's node of a DHT, to look for peers there.
  public func join(_ nodes: [SocketAddress<IPv4Address>], relayFolder: String? = nil) throws(ToolError) {
    let isLocal = nodes.allSatisfy(\.host.isLoopback)
    do {
      use(try DHTEndpoint(on: self, nodes: nodes, isLocal: isLocal, isServing: false, relayFolder: relayFolder))
    } catch { throw ToolError(error) }
  }

  /// The same for a server, which others are to find.
  ///
  /// - Parameter port: the UDP port that the user has named.
  package func serve(in nodes: DHTNodes, port: UInt16?) throws(ToolError) {
    do {
      let endpoint = try DHTEndpoint(
        on: self, nodes: nodes.addresses, isLocal: nodes.isLocal, isServing: true, ports: nodes.serverPorts(port))
      use(endpoint)
      nodes.follow(endpoint.setNodes)
    } catch {
      throw ToolError(.localIO, "\(error)", hint: "choose another UDP port with --dht-port")
    }
  }

  /// The endpoint says good-bye to the peers when the process ends: from a socket they would learn that by themselves.
  private func use(_ endpoint: DHTEndpoint) {
    dht = endpoint
    let isFirst = Self.joined.withLock { loop in
      defer { loop = self }
      return loop == nil
    }
    guard isFirst else { return }
    atexit { TransportLoop.joined.withLock { $0 }?.dht?.closeBeforeExit() }
  }

  /// The loop whose peers hear of the end of the process.
  private static let joined = Mutex<TransportLoop?>(nil)
}
