package import ArgumentParser
import ByteCoding
import Transport

/// `--dht-port`, for servers that others find in a DHT.
package struct DHTPortOptions: ParsableArguments {
  @Option(
    name: .customLong("dht-port"),
    help: ArgumentHelp(
      "The UDP port for connections through the DHT (default: the first free port from 49737 on).", valueName: "port")
  )
  package var port: UInt16?

  package init() {}
}

extension DHTNodes {
  /// The ports that a server tries in turn. It leaves out those of nodes on this machine, which may start later.
  ///
  /// - Parameter named: the port that the user wants. No other is tried.
  func serverPorts(_ named: UInt16?) -> [UInt16] {
    if let named { return [named] }
    // No firewall is in the way, and the usual port stays free for `dht-node`.
    if isLocal { return [0] }
    let own = LocalHosts.current
    let reserved = addresses.filter { $0.host.isLoopback || own.contains($0.host) }.map(\.port)
    return (HostArgument.standardPort..<HostArgument.standardPort + 100).filter { !reserved.contains($0) } + [0]
  }
}
