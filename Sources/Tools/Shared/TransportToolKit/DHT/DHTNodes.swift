package import ByteCoding
import Glibc
import Pipelines
import Synchronization
import ToolKit
import Transport

/// The nodes that a user has named, and the addresses that they have now.
///
/// Any node leads to the others, so a name without an address is only worth a warning while there are more.
package struct DHTNodes: Sendable {
  package private(set) var addresses: [SocketAddress<IPv4Address>] = []
  private let hosts: [HostArgument]
  private var failures: [ToolError] = []

  /// No DHT.
  package static let none = DHTNodes([HostArgument]())

  /// A tool asks for its DHT at several places, and neither waits nor warns more than once.
  private static let known = Mutex<[[HostArgument]: DHTNodes]>([:])

  /// Looks the names up.
  ///
  /// - Parameter waits: whether the process runs for long, and so can do without any address for now.
  static func named(_ hosts: [HostArgument], waits: Bool) throws(ToolError) -> DHTNodes {
    for host in hosts where HostName.isMistypedAddress(host.host) { _ = try host.address() }
    let old = known.withLock { $0[hosts] }
    let nodes = old ?? DHTNodes(hosts)
    if !waits, nodes.addresses.isEmpty, let failure = nodes.failures.first { throw failure }
    if old == nil { for failure in nodes.failures { Messages.warning(failure.message) } }
    known.withLock { $0[hosts] = nodes }
    return nodes
  }

  init(_ addresses: [SocketAddress<IPv4Address>]) {
    self.init(addresses.compactMap { HostArgument(argument: "\($0)") })
  }

  private init(_ hosts: [HostArgument]) {
    self.hosts = hosts
    for host in hosts {
      do { addresses.append(try host.address()) } catch { failures.append(error) }
    }
  }

  /// Whether a DHT is chosen.
  package var isChosen: Bool { !hosts.isEmpty }

  /// The nodes as `--dht` takes them, by their names; empty without a DHT.
  package var argument: String {
    hosts.map { "\($0.host):\($0.port ?? HostArgument.standardPort)" }.joined(separator: ",")
  }

  /// Whether no node is on another machine, and none can turn out to be.
  package var isLocal: Bool { failures.isEmpty && addresses.allSatisfy(\.host.isLoopback) }

  /// Looks the names up again and again until the process ends, on a thread of its own since that may take seconds.
  ///
  /// - Parameter onChange: gets the new addresses. The old ones stay while no name has any.
  package func follow(_ onChange: @escaping @Sendable ([SocketAddress<IPv4Address>]) -> Void) {
    guard hosts.contains(where: { IPv4Address($0.host) == nil }) else { return }
    // Without a thread, the addresses stay as they are.
    try? WorkerThread.detach {
      var last = self
      while true {
        usleep(UInt32(TimeScale.scaled(UInt64(last.failures.isEmpty ? 60_000 : 5_000))) * 1000)
        let next = DHTNodes(hosts)
        if next.addresses != last.addresses, !next.addresses.isEmpty { onChange(next.addresses) }
        last = next
      }
    }
  }
}
