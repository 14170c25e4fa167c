public import ByteCoding
import Hypercore
package import HypercoreCrypto
import Registry

/// A *card* is a signed heartbeat. With it a node tells the other nodes of its registry, every few seconds, that it is
/// up, who it is and what it supports. It is signed with the key of the log that the node writes.
///
/// The statement is `manifest of that log ‖ server(32) ‖ string name ‖ string software ‖ uint count ‖ uint operation… ‖
/// confirmations ‖ contact ‖ parting ‖ capabilities` (``Confirmations``, `Contact`). Later versions may append fields.
/// The manifest hashes to the log's key, so any node can check the signature, even before the log has arrived.
public struct NodeCard: Sendable, Hashable {
  /// The core key of the log that the node writes, its local key.
  public var writer: Fixed32 { sealed.writer }
  /// The public key of the node's server, by which callers and peers know it.
  public let server: Fixed32
  public let name: NodeName
  /// Name and version of the node's program.
  public let software: String
  /// The ids of the registry operations that the node knows; see ``RegistryOperation``.
  public let operations: [UInt64]
  /// What the node confirms about members that write no cards.
  public let confirmations: Confirmations
  /// The node's addresses and privacy setting. Cards are stored, so this and the later parts may be missing.
  package let contact: Contact?
  /// The log entry at which the node's view diverged from the majority's; nil while they agree.
  package let parting: Checkout?

  /// What other members may expect of the node.
  package let capabilities: NodeCapabilities?
  let sealed: SealedCard
  /// The public key that signs the node's log.
  let signer: Fixed32

  private static let maximumOperationCount = 256
  private static let maximumSoftwareCount = 64

  /// Decodes and verifies a card of the registry with the key `registry`. Nil when the card is malformed or not
  /// signed by the writer of its log.
  init?(_ sealed: SealedCard, registry: Fixed32) {
    guard sealed.statement.count <= SealedCard.maximumStatementSize else { return nil }
    var reader = Reader(sealed.statement.span.bytes)
    do {
      let manifest: Manifest = try reader.value()
      server = try reader.fixed32()
      name = NodeName(nearest: try reader.string())
      // People see this text in a terminal, so remove control characters and everything outside ASCII.
      let scalars = try reader.string().unicodeScalars.filter { 32..<127 ~= $0.value }
      software = String(String.UnicodeScalarView(scalars.prefix(Self.maximumSoftwareCount)))
      var operations: [UInt64] = []
      for _ in 0..<min(try reader.count(), Self.maximumOperationCount) { operations.append(try reader.uint()) }
      self.operations = operations
      confirmations = (try? reader.value()) ?? Confirmations()
      contact = try? reader.value()
      parting = (try? reader.bool()) == true ? try? reader.value() : nil
      capabilities = try? reader.value()
      let signable = SealedCard.signable(
        registry: registry, sequence: sealed.sequence, statement: sealed.statement)
      guard manifest.quorum == 1, manifest.signers.count == 1, manifest.key == sealed.writer,
        verifySignature(sealed.signature, of: signable, publicKey: manifest.signers[0].publicKey)
      else { return nil }
      signer = manifest.signers[0].publicKey
    } catch {
      return nil
    }
    self.sealed = sealed
  }
}
