package import Autobase
package import ByteCoding
import Corestore
package import Hypercore
import HypercoreCrypto
import Registry

/// The reply to `prove-state`: a node's signed state and its identity (docs/reference/formats/chain.md).
package struct StateReply: Sendable {
  package var offer: Offer
  /// The length of the node's view, including the unsigned part. It is not proven.
  package var viewLength: UInt64
  /// The public key of the node's log, and its signature over the server key; empty for a node without secrets.
  private var (publicKey, signature) = (Fixed32(), [UInt8]())

  init(_ node: RegistryNode) throws {
    offer = try node.base.offer()
    viewLength = try node.base.view(RegistryView.name).length
    guard let keyPair = node.base.local?.keyPair, let server = node.serverKeyPair?.publicKey else { return }
    (publicKey, signature) = (keyPair.publicKey, keyPair.sign(Self.signable(server)))
  }

  private static func signable(_ server: Fixed32) -> [UInt8] { namespace("hypertools/server", 0).bytes + server.bytes }

  /// Whether a signer of a system core says that the server with this key is its own.
  package func isOfSigner(of core: Manifest, server: Fixed32) -> Bool {
    core.signers.contains { $0.publicKey == publicKey }
      && verifySignature(signature, of: Self.signable(server), publicKey: publicKey)
  }
}

extension StateReply: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.value(offer)
    writer.uint(viewLength)
    writer.fixed32(publicKey)
    writer.buffer(signature)
    if !offer.cuts.isEmpty { writer.array(offer.cuts) }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (offer, viewLength) = (try reader.value(), try reader.uint())
    (publicKey, signature) = (try reader.fixed32(), try reader.buffer())
    if reader.remaining > 0 { offer.cuts = try reader.array(minimumSize: 2) }
  }
}
