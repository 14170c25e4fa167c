import Autobase
import Corestore
import HypercoreCrypto
import RegistryNode
import StoreToolKit
import ToolKit

/// The place of a store's node in its database.
struct NodeRole {
  let (isFounder, isRecovering, isJoining): (Bool, Bool, Bool)
  let (noun, text, serverKey): (String, String, String)
  let access: KnownAccess

  /// Nil for a store without a database, and for a store that cannot be read, whose node reports the cause.
  init?(in location: StoreLocation) {
    guard let store = try? location.open(isReadOnly: true), let found = try? store.read({ try Self(store) }) else {
      return nil
    }
    self = found
  }

  private init?(_ store: Corestore) throws {
    guard try RegistryNode.baseKey(in: store) != nil else { return nil }
    let node = try RegistryNode(store)
    let schema = try KnownSchema(node)
    let isPlain = node.localKey.flatMap { try? node.isPlainWriter($0) } ?? false
    let isRemoved = node.localKey.flatMap { try? node.base.member($0) }?.isRemoved == true
    let isMember = (node.base.isIndexer || isPlain) && schema.definition != nil
    (isFounder, isRecovering, noun) = (node.localKey == node.base.key, node.base.isRecovering, schema.noun)
    access = try KnownAccess(node)
    serverKey = node.serverKeyPair.map { KeyIdentifier.encode($0.publicKey) } ?? ""
    isJoining = try node.joined() != nil && !isMember && !isRemoved && !node.base.isRecovering
    text =
      node.base.isRecovering
      ? "a node that is recovering its own log from its peers"
      : node.base.isIndexer ? "an indexer" : isPlain ? "a plain writer" : "a node that is not a member"
  }
}
