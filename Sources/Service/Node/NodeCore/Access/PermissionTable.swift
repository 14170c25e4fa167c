import ByteCoding
package import HypercoreCrypto
package import RegistryCalls

/// Who may do what at one moment: callers by their keys, and HTTP clients by their tokens.
///
/// Each token maps to a key pair that only this process knows, and that makes the token's writes. So one rule
/// authorizes all writes, over RPC or HTTP.
package struct PermissionTable: Sendable {
  package struct Bearer: Sendable {
    package let token: String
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
      case .token(let token):
        let seed = Self.seed(token)
        var bearer = bearers[seed] ?? Bearer(token: token, keyPair: KeyPair(seed: seed), grant: line.grant)
        self.rights.add(line.grant, for: bearer.keyPair.publicKey)
        bearer.grant = self.rights.grants[bearer.keyPair.publicKey] ?? line.grant
        bearers[seed] = bearer
      }
    }
  }

  private static func seed(_ token: String) -> Fixed32 { Blake2b.hash(Array(token.utf8), key: secret) }

  package func bearer(of token: String) -> Bearer? { bearers[Self.seed(token)] }
  package var allBearers: [Bearer] { Array(bearers.values) }
}
