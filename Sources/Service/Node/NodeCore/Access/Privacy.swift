import Autobase
package import ByteCoding
import Corestore
import Hypercore

/// Whether a database is private. Members pass the setting on in their cards, and the highest change count wins.
///
/// | change count | the database is |
/// |---|---|
/// | odd | private |
/// | a multiple of 4096, but not 0 | public by choice |
/// | any other even number | public, but nobody has chosen that: JavaScript or a release up to 0.6.0 left it so |
///
/// Release 0.6.0 adds 1 for each change, and passes any count on, so its nodes follow the choices of later releases.
package struct Privacy: Sendable, Hashable, Comparable {
  private static let step: UInt32 = 4_096

  /// The settings of a new database.
  package static let (`private`, `public`) = (Privacy().turned(private: true), Privacy().turned(private: false))

  let changeCount: UInt32

  package init(changeCount: UInt32 = 0) { self.changeCount = changeCount }

  package var isPrivate: Bool { changeCount % 2 == 1 }
  /// Whether somebody has asked for a public database. Only then may everybody read over HTTP, too.
  package var isChosenPublic: Bool { changeCount > 0 && changeCount % Self.step == 0 }
  package var isUnchosen: Bool { !isPrivate && !isChosenPublic }

  package static func < (a: Privacy, b: Privacy) -> Bool { a.changeCount < b.changeCount }

  /// The setting after a choice. Of two choices that start from the same setting, the private one wins. The highest count is
  /// odd, so a database that has reached it stays private.
  package func turned(private wanted: Bool) -> Privacy {
    if wanted ? isPrivate : isChosenPublic { return self }
    let (next, isExhausted) = (changeCount - changeCount % Self.step).addingReportingOverflow(Self.step)
    if isExhausted { return wanted ? Privacy(changeCount: .max) : self }
    return Privacy(changeCount: wanted ? next + 1 : next)
  }
}

extension Privacy: CompactCodable {
  package func encode(into writer: inout Writer) { writer.uint(UInt64(changeCount)) }
  package init(from reader: inout Reader) throws(DecodingError) { changeCount = UInt32(clamping: try reader.uint()) }
}

extension RegistryNode {
  static let privacyKey = "hypertools/privacy"

  package func privacy() throws -> Privacy { try kept(Self.privacyKey) ?? Privacy() }

  /// The setting of the database; nil while a node that joins has heard nothing from its peers, and
  /// while a node that has lost its database cannot tell.
  package func knownPrivacy() throws -> Privacy? {
    let stored = try privacy()
    return isPrivacyUnknown || awaitsPrivacy(having: stored) ? nil : stored
  }

  /// Whether the node has neither a setting nor any data of its database yet.
  package func awaitsPrivacy(having privacy: Privacy) -> Bool { privacy == Privacy() && base.info.members == 0 }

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
