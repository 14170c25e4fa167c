import ByteCoding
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
  private static let secret = Fixed32.random().bytes

  package init(_ rights: RegistryRights = RegistryRights(unnamedWriters: .none), _ lines: [RightsLine] = []) {
    self.rights = rights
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

  package func bearer(of token: String) -> Bearer? {
    var bearer = bearers[Self.seed(RightsLine.hash(ofToken: token))]
    bearer?.token = token
    return bearer
  }

  package var allBearers: [Bearer] { Array(bearers.values) }
}
