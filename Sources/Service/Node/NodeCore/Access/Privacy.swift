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

  /// The setting after an operator has closed the database. The count grows even in a private database, because a member
  /// that is down may have stored an earlier choice of `public`, which must not win when that member returns.
  package var closedAnew: Privacy { turned(private: false).turned(private: true) }
}

extension Privacy: CompactCodable {
  package func encode(into writer: inout Writer) { writer.uint(UInt64(changeCount)) }
  package init(from reader: inout Reader) throws(DecodingError) { changeCount = UInt32(clamping: try reader.uint()) }
}

extension RegistryNode {
  static let privacyKey = "hypertools/privacy"
  private static let doubtKey = "hypertools/privacy-unknown"

  /// The stored setting, which may be outdated while ``isPrivacyUnknown``.
  package func privacy() throws -> Privacy { try kept(Self.privacyKey) ?? Privacy() }

  /// The setting of the database; nil while the node cannot tell.
  package func knownPrivacy() throws -> Privacy? { isPrivacyUnknown ? nil : try privacy() }

  /// Whether the node has joined, or was restored, and nobody has told it the present setting since.
  package var awaitsPrivacy: Bool {
    (try? store.read { try foundersLog.userData(Self.doubtKey) == nil }) != true
  }

  private var foundersLog: Hypercore {
    get throws { try store.namespace(Self.namespace).get(key: base.key, isReadOnly: store.isReadOnly) }
  }

  /// Makes a new node that joins a database wait for the setting. Its store may already hold the logs.
  ///
  /// - Parameter log: the founder's.
  static func awaitFirstPrivacy(in log: Hypercore) throws {
    guard try log.userData(privacyKey) == nil, try log.userData(doubtKey) == nil else { return }
    try log.setUserData(doubtKey, [1])
  }

  /// Makes a restored node wait for the setting, since the database may have become private after the backup.
  package func doubtPrivacy() throws {
    if try !privacy().isPrivate { try store.write { try foundersLog.setUserData(Self.doubtKey, [1]) } }
  }

  /// Stores a setting that the operator or a peer has supplied, unless the stored one is newer.
  package func adopt(_ privacy: Privacy) throws {
    // The secrets may be read-only, or the disk full. A running node tries again.
    try? saveIdentity(privacy)
    guard try self.privacy() < privacy || awaitsPrivacy else { return }
    try store.write {
      try keep(max(self.privacy(), privacy), as: Self.privacyKey)
      try foundersLog.setUserData(Self.doubtKey, nil)
    }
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
