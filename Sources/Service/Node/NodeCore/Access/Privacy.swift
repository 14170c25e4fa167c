import Autobase
package import ByteCoding
import Corestore
import Hypercore

/// Whether a registry is private. Members pass the setting on in their cards, and the highest change count wins.
package struct Privacy: Sendable, Hashable, Comparable {
  /// How often the setting was changed. A registry starts out public, so an odd count means private.
  let changeCount: UInt32

  package init() { changeCount = 0 }
  init(changeCount: UInt32) { self.changeCount = changeCount }

  package var isPrivate: Bool { changeCount % 2 == 1 }

  package static func < (a: Privacy, b: Privacy) -> Bool { a.changeCount < b.changeCount }

  /// The setting after a change to `wanted`. The highest count is odd, so a registry that has reached it stays private.
  package func turned(private wanted: Bool) -> Privacy {
    wanted == isPrivate || changeCount == .max ? self : Privacy(changeCount: changeCount + 1)
  }
}

extension Privacy: CompactCodable {
  package func encode(into writer: inout Writer) { writer.uint(UInt64(changeCount)) }
  package init(from reader: inout Reader) throws(DecodingError) { changeCount = UInt32(clamping: try reader.uint()) }
}

extension RegistryNode {
  private static let privacyKey = "hypertools/privacy"

  package func privacy() throws -> Privacy { try kept(Self.privacyKey) ?? Privacy() }

  /// Stores a privacy setting, unless the stored one is newer.
  package func adopt(_ privacy: Privacy) throws {
    // The secrets may be read-only, or the disk full. A running node tries again.
    try? saveIdentity(privacy)
    guard try self.privacy() < privacy else { return }
    try store.write { try keep(max(self.privacy(), privacy), as: Self.privacyKey) }
  }

  /// Reads a value stored beside the founder's log, where a node that is restored from a backup finds it, too.
  package func kept<Value: CompactDecodable>(_ name: String) throws -> Value? {
    try Self.kept(name, in: store, registry: base.key)
  }

  static func kept<Value: CompactDecodable>(_ name: String, in store: Corestore, registry: Fixed32) throws -> Value? {
    let logs = store.namespace(Self.namespace)
    let bytes = try store.read {
      try logs.has(key: registry) ? logs.get(key: registry, isReadOnly: true).userData(name) : nil
    }
    return try bytes.map { try Value(decoding: $0) }
  }

  package func keep(_ value: some CompactEncodable, as name: String) throws {
    try store.namespace(Self.namespace).get(key: base.key).setUserData(name, value.encoded())
  }
}
