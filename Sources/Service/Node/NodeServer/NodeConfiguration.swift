package import Autobase
import Basics
package import Corestore
import Glibc
package import Registry
package import RegistryNode
package import Transport

/// All that is decided about a node before it starts, whether a tool or another program runs it.
package struct NodeConfiguration {
  /// Nil for the whole node.
  package var stage: NodeStage?
  package var driver = NodeDriver.Settings()
  package var rights = Rights()
  package var cacheByteCount = DatabaseView.standardCacheByteCount
  /// Carries out the operations that a description leaves to programs. Each thread asks for its own.
  package var programs: @Sendable (Corestore) -> (any OperationPrograms)? = { _ in nil }
  /// Applies log entries in place of the database's rule.
  package var application: (any Application)?

  /// Where to listen; nil for the standard address, which gives way to another one. One that the user named never does.
  package var addresses: [TransportAddress]? = []
  /// What to tell other members instead of these addresses.
  package var advertised: [String] = []
  package var peers: [PeerAddress] = []
  /// The `--dht` that invitations name; empty for none. The DHT itself is that of the event loop.
  package var dht = ""
  package var maximumConnectionCount = 1_024
  /// How long open calls may take at the end.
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
