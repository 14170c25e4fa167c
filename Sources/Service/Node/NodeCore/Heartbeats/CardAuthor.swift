import ByteCoding
import Hypercore
import HypercoreCrypto

/// Writes and signs this node's cards, and its answers to relayed quorum reads.
struct CardAuthor {
  let writer: Fixed32
  private let registry: Fixed32
  private let keyPair: KeyPair
  private let statement: [UInt8]
  /// What this node confirms about members that write no cards.
  var confirmations = Confirmations()
  /// The highest sequence seen so far. The next card gets a higher one.
  var sequence: UInt64

  /// - Parameter manifest: the manifest of the log that the key pair writes.
  /// - Returns: nil when the log's key is not the hash of its manifest, since no peer could check the signature.
  init?(
    registry: Fixed32, manifest: Manifest, keyPair: KeyPair, server: Fixed32, name: NodeName, software: String,
    operations: [UInt64], sequence: UInt64
  ) {
    guard manifest.quorum == 1, manifest.signers.map(\.publicKey) == [keyPair.publicKey] else { return nil }
    writer = manifest.key
    self.registry = registry
    self.keyPair = keyPair
    self.sequence = sequence
    statement = Statement(
      manifest: manifest, server: server, name: name.description, software: software, operations: operations
    ).encoded()
  }

  /// A card with a higher sequence than every card seen so far.
  mutating func write(
    _ contact: Contact = Contact(), parting: Checkout? = nil, capabilities: NodeCapabilities? = nil
  ) -> NodeCard? {
    sequence += 1
    var statement = statement + confirmations.forCard.encoded() + contact.encoded()
    statement += parting.map { [1] + $0.encoded() } ?? [0]
    if var capabilities {
      if statement.count + capabilities.encoded().count > SealedCard.maximumStatementSize {
        capabilities.programs = nil
      }
      statement += capabilities.encoded()
    }
    let signature = keyPair.sign(
      SealedCard.signable(registry: registry, sequence: sequence, statement: statement))
    return NodeCard(
      SealedCard(writer: writer, sequence: sequence, statement: statement, signature: signature), registry: registry)
  }

  func sign(_ content: Freshness.Answer, for asker: Fixed32) -> QuorumReadRelay.Answer {
    var answer = QuorumReadRelay.Answer(asker: asker, writer: writer, content: content)
    answer.signature = keyPair.sign(answer.signable(registry: registry))
    return answer
  }

  private struct Statement: CompactEncodable {
    let manifest: Manifest
    let server: Fixed32
    let name: String
    let software: String
    let operations: [UInt64]

    func encode(into writer: inout Writer) {
      writer.value(manifest)
      writer.fixed32(server)
      writer.string(name)
      writer.string(software)
      writer.uint(UInt64(operations.count))
      for operation in operations { writer.uint(operation) }
    }
  }
}
