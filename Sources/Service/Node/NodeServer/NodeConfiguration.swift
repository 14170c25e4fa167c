package import Autobase
import Basics
package import Corestore
import Glibc
package import Registry
package import RegistryNode
package import Transport

/// All that is decided about a node before it starts, whether a tool or another program runs it.
package struct NodeConfiguration {
  /// The stage that this process runs; nil to run the whole node.
  package var stage: NodeStage?
  package var driver = NodeDriver.Settings()
  package var rights = Rights()
  /// What HTTP clients and JavaScript callers get without options.
  package var defaults = CallDefaults()
  package var cacheByteCount = DatabaseView.standardCacheByteCount
  /// Makes the runner for the operations that a schema leaves to programs. Each thread makes its own runner.
  package var programs: @Sendable (Corestore) -> (any OperationPrograms)? = { _ in nil }
  /// Applies log entries in place of the database's rule.
  package var application: (any Application)?
  package var jobs: (any ScheduledJobs)?

  /// Where to listen. Nil means the default address, or a free port if that is taken; named addresses have no fallback.
  package var addresses: [TransportAddress]? = []
  /// The addresses to advertise to other members in place of ``addresses``.
  package var advertised: [String] = []
  package var peers: [PeerAddress] = []
  /// Those of ``peers`` that nobody has named for a private database, and that the node lets in only while it is public.
  package var publicPeers: Set<PeerAddress> = []
  package var cluster: NamedCluster?
  /// The `--dht` value to put into invitations; empty without a DHT. The node itself uses `TransportLoop.dht`.
  package var dht = ""
  package var maximumConnectionCount = 1_024
  /// How long a shutdown waits for calls in progress.
  package var drainMilliseconds: Int64 = 30_000

  package init(stage: NodeStage? = nil) {
    self.stage = stage
    driver.acknowledging = AckTimer.Settings(intervalMilliseconds: 10, threshold: 4)
    driver.cards = .scaled
    driver.name = Self.hostName
    driver.copies.paceMilliseconds = 2
    driver.copies.restMilliseconds = TimeScale.scaled(driver.copies.restMilliseconds)
    driver.software = "hypertools \(Version.current)"
  }

  private static var hostName: NodeName {
    var bytes = [CChar](repeating: 0, count: 256)
    guard gethostname(&bytes, bytes.count - 1) == 0 else { return NodeName(nearest: "") }
    return NodeName(nearest: String(decoding: bytes.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self))
  }
}
