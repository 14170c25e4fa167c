package import ByteCoding
package import HypercoreCrypto
package import RegistryCalls

/// Who may do what at one moment: callers by their keys, and HTTP clients by their tokens.
///
/// Each token maps to a key pair that only this process knows, and that makes the token's writes. So one rule
/// authorizes all writes, over RPC or HTTP.
package struct PermissionTable: Sendable {
  package struct Bearer: Sendable {
    /// The token as the client has sent it; empty in ``PermissionTable/allBearers``, since the table has only hashes.
    package fileprivate(set) var token = ""
    package let keyPair: KeyPair
    package fileprivate(set) var grant: Grant
  }

  package private(set) var rights: RegistryRights
  /// The token holders, by a keyed hash of the token, so that the duration of a lookup reveals nothing about a token.
  private var bearers: [Fixed32: Bearer] = [:]
  /// Why a grant is not in force, by the caller key or by the same hash of the token.
  private var lapses: [RightsLine.Holder: String] = [:]
  private static let secret = Fixed32.random().bytes

  package init(
    _ rights: RegistryRights = RegistryRights(unnamedWriters: .none), _ lines: [RightsLine] = [],
    lapses: [RightsLine.Holder: String] = [:]
  ) {
    self.rights = rights
    for (holder, text) in lapses { self.lapses[Self.keyed(holder)] = text }
    for line in lines {
      switch line.holder {
      case .key(let key): self.rights.add(line.grant, for: key)
      case .token(let hash):
        let seed = Self.seed(hash)
        var bearer = bearers[seed] ?? Bearer(keyPair: KeyPair(seed: seed), grant: line.grant)
        self.rights.add(line.grant, for: bearer.keyPair.publicKey)
        bearer.grant = self.rights.grants[bearer.keyPair.publicKey] ?? line.grant
        bearers[seed] = bearer
      }
    }
  }

  private static func seed(_ hash: Fixed32) -> Fixed32 { Blake2b.hash(hash.bytes, key: secret) }

  private static func keyed(_ holder: RightsLine.Holder) -> RightsLine.Holder {
    if case .token(let hash) = holder { .token(hash: seed(hash)) } else { holder }
  }

  /// Whether the grant of a token has expired or is suspended, in words for its holder; nil if neither.
  package func lapse(ofToken token: String) -> String? { lapses[Self.keyed(RightsLine.Holder(token: token))] }

  /// Whether a key has a grant that has expired or is suspended.
  package func hasLapsed(_ key: Fixed32) -> Bool { lapses[.key(key)] != nil }

  /// The text with which to refuse a caller: `usual`, unless its grant has expired or is suspended.
  package func refusal(of key: Fixed32, usual: String) -> String {
    lapses[.key(key)].map { "Not authorized: \($0)" } ?? usual
  }

  package func bearer(of token: String) -> Bearer? {
    var bearer = bearers[Self.seed(RightsLine.hash(ofToken: token))]
    bearer?.token = token
    return bearer
  }

  package var allBearers: [Bearer] { Array(bearers.values) }

  package var hasLimitedTokens: Bool { bearers.values.contains(where: \.grant.isLimited) }
}
