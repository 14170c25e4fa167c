import ByteCoding
package import HypercoreCrypto
package import RegistryClient
import Synchronization

/// The clients of a store's running node: one for each caller, since the node takes rights from the key of a connection.
package final class StoreClients: Sendable {
  private static let maximumCount = 16

  private let timeoutMilliseconds: UInt64
  private let known = Mutex([Fixed32?: NodeClient]())

  package init(timeoutMilliseconds: UInt64) { self.timeoutMilliseconds = timeoutMilliseconds }

  /// Gives the client when it is first needed: a user who only reads need not have the secrets of the store.
  ///
  /// - Parameter caller: nil for the store's own key.
  package func way(to member: StoreMember, as caller: KeyPair? = nil) -> () throws -> NodeClient {
    { [self] in
      try known.withLock { known in
        if let client = known[caller?.publicKey] { return client }
        if known.count == Self.maximumCount { known = [:] }
        let client = try member.client(timeoutMilliseconds: timeoutMilliseconds, as: caller)
        known[caller?.publicKey] = client
        return client
      }
    }
  }
}
