internal import ByteCoding
internal import Protomux
internal import ProtomuxRPC

/// The channel on which a client calls. A server rejects one whose name or id differs from its own.
package struct RPCChannel: Sendable, Equatable {
  /// The name of the protocol.
  package let name: String
  /// Nil for the server's key, and empty for none.
  package let identifier: [UInt8]?

  /// - Parameter name: nil for `protomux-rpc`.
  package init(name: String? = nil, identifier: [UInt8]? = nil) {
    (self.name, self.identifier) = (name ?? ProtomuxRPC.protocolName, identifier)
  }

  func key(at server: Fixed32) -> PairKey { PairKey(name, identifier ?? server.bytes) }
}
