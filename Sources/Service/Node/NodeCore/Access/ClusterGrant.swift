import Autobase
import Basics
package import ByteCoding
import Hyperbee
import HypercoreCrypto
package import Registry
import RegistryCalls

/// The permissions that `registry-admin grant` has given to one key or token, at all nodes.
///
/// A new grant whose permissions all have a prefix is *limited*: its token reads only those prefixes. The permissions of
/// a limited grant are stored with `only:` in front, because a plain `write:PREFIX` in a stored grant includes the
/// permission to read everything.
package struct ClusterGrant: Hashable {
  private static let limitMark = "only:"

  package let isOfToken: Bool
  /// The caller key, or the hash of the token.
  package let credential: Fixed32
  /// The permissions as they are stored.
  private let words: [String]
  /// In milliseconds since 1970; nil for never.
  package let expiry: UInt64?
  /// Whether the grant came from a backup, and waits for the operator.
  package var isSuspended = false

  package init(_ holder: RightsLine.Holder, rights: [String], expiry: UInt64?) {
    words = Self.limits(rights) ? Self.words(limitedTo: rights) : rights
    self.expiry = expiry
    switch holder {
    case .key(let key): (isOfToken, credential) = (false, key)
    case .token(let hash): (isOfToken, credential) = (true, hash)
    }
  }

  /// The stored words of a limited grant.
  ///
  /// When 0.6.0 renews a grant, it keeps the limit only if it finds a `read:PREFIX`. A grant without one therefore gets
  /// such a word, for a prefix that its token reads anyway. That word has no mark, and so is not among the ``rights``.
  private static func words(limitedTo rights: [String]) -> [String] {
    let (marked, parts) = (rights.map { limitMark + $0 }, rights.compactMap { limitedGrant($0) })
    guard !parts.contains(where: { $0.right == .read }), let prefix = parts.first?.prefixes?.first else {
      return marked
    }
    return marked + ["read:" + prefix]
  }

  /// The permissions as the operator has typed them.
  package var rights: [String] { isLimited ? words.compactMap(Self.withoutMark) : words }

  /// The permissions with which a new grant allows the same as this one. They differ from ``rights`` for a plain
  /// `write:PREFIX` that a release up to 0.6.0 has stored, which reads everything.
  package var renewedRights: [String] { !isLimited && Self.limits(rights) ? rights + ["read"] : rights }

  package var isLimited: Bool { words.contains { Self.withoutMark($0) != nil } }

  /// Whether a new grant of these permissions would be limited.
  package static func limits(_ rights: [String]) -> Bool {
    !rights.isEmpty && rights.allSatisfy { limitedGrant($0) != nil }
  }

  /// Whether a permission is `read:PREFIX`, which only a limited grant can have.
  package static func isPrefixRead(_ right: String) -> Bool { limitedGrant(right)?.right == .read }

  /// Parses a permission of a limited grant: `read:PREFIX` or `write:PREFIX`. Nil for any other word.
  package static func limitedGrant(_ right: String, _ name: String = "") -> Grant? {
    for (start, need) in [("read:", RegistryRights.Need.read), ("write:", .write)] {
      guard let prefix = RightsLine.prefix(in: right, after: start) else { continue }
      var grant = Grant(need, prefix: prefix, name: name)
      grant.readPrefixes = [prefix]
      return grant
    }
    return nil
  }

  private static func withoutMark(_ word: String) -> String? { RightsLine.prefix(in: word, after: limitMark) }

  package func hasExpired(at time: UInt64) -> Bool { expiry ?? .max <= time }

  package static func text(ofExpiry time: UInt64) -> String { timeText(milliseconds: time).dropLast(5) + "Z" }

  var holder: RightsLine.Holder { isOfToken ? .token(hash: credential) : .key(credential) }

  /// What to tell the holder if the grant is not in force at this time.
  func lapse(at time: UInt64) -> String? {
    let subject = isOfToken ? "this token" : "the grant of this key"
    if let expiry, hasExpired(at: time) { return "\(subject) expired at \(Self.text(ofExpiry: expiry))" }
    return isSuspended
      ? "\(subject) was suspended when the cluster was restored from a backup; an operator must resume the grants" : nil
  }

  /// The lines of a permissions file that would have the same effect at this time.
  func lines(named name: String, at time: UInt64) -> [RightsLine] {
    guard lapse(at: time) == nil else { return [] }
    // A key that is let in can replicate everything. A stored grant may still limit a key, if 0.5.0 has renewed its name.
    guard isOfToken || !isLimited else { return [] }
    let parse = isLimited ? Self.limitedGrant : RightsLine.grant
    return rights.compactMap { parse($0, name) }.map { RightsLine($0, to: holder) }
  }
}

extension ClusterGrant: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.bool(isOfToken)
    writer.fixed32(credential)
    writer.texts(words)
    writer.uint(expiry ?? 0)
    writer.bool(isSuspended)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (isOfToken, credential) = try (reader.bool(), reader.fixed32())
    var words: [String] = []
    for _ in 0..<(try reader.count()) { words.append(try reader.string()) }
    let time = try reader.uint()
    (self.words, expiry, isSuspended) = (words, time == 0 ? nil : time, try reader.bool())
  }
}

extension SettingTable {
  fileprivate static let holderPrefix = "grant/"

  /// The setting that has the ``ClusterGrant``s of one name.
  package func holder(_ name: String) throws -> Setting { try setting((Self.holderPrefix + name).utf8) }
  package func holders() throws -> [Setting] { try settings(beginning: Self.holderPrefix) }

  /// Whether anything was ever granted.
  package func isRestricted() throws -> Bool { try restricting().isEmpty }

  /// The operation that must accompany a grant, if that is the first. Until a node of release 0.6.0 sees the operation, it
  /// lets the callers on its machine write.
  package func restricting() throws -> [DatabaseOperation] {
    let flag = try setting("restricted".utf8)
    return flag.value.isEmpty ? [flag.operation(.set, [1])] : []
  }

  /// The operations that give `target` the grants of this table, all suspended or all active.
  package func grants(suspended: Bool, for target: SettingTable) throws -> [DatabaseOperation] {
    try holders().compactMap { holder in
      var grants = holder.grants
      for index in grants.indices { grants[index].isSuspended = suspended }
      let present = try target.setting(holder.name)
      return present.grants == grants ? nil : present.setting(grants)
    }
  }
}

extension SettingTable.Setting {
  package var holderName: String { String(decoding: name.dropFirst(SettingTable.holderPrefix.count), as: UTF8.self) }
  package var grants: [ClusterGrant] { items() }
}

extension SettingOperation {
  /// The grants that the operation gives to a name.
  var grants: [ClusterGrant] {
    guard action == .set, name.starts(with: SettingTable.holderPrefix.utf8) else { return [] }
    let bytes = value
    var reader = Reader(bytes.span.bytes)
    return (try? reader.array(minimumSize: 1)) ?? []
  }
}

extension RegistryNode {
  /// The settings in the newest state, signed or not.
  package func settings() -> SettingTable { SettingTable(records.bee) }

  package func signedSettings() throws -> SettingTable {
    SettingTable(records.bee.at(max(1, try base.view(RegistryView.name).signedLength)))
  }
}
