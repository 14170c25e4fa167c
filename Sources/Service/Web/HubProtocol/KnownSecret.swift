import ByteCoding
import HypercoreCrypto

/// Recognises the files that hold keys, tokens or passwords, by their names or by their contents. ``StoredData``
/// adds the files of stores and backups.
///
/// A file that is taken for a secret is missing from its model, so each sign must be one that weights, configurations
/// and data sets do not have. That is why a name such as `*.key` or `tokens` is no sign, and neither are 64 hex digits.
package enum KnownSecret {
  /// Gives the size of a file and its first bytes, of which `limit` are enough; nil if the file cannot be looked into.
  package typealias Content = (_ limit: Int) throws -> (byteCount: UInt64, bytes: [UInt8])?

  /// A larger file is not taken for a key or a token.
  package static let maximumByteCount: UInt64 = 16 << 10

  private static let names: Set = [
    ".envrc", ".netrc", "_netrc", ".pypirc", ".pgpass", ".git-credentials", "id_rsa", "id_dsa", "id_ecdsa",
    "id_ecdsa_sk", "id_ed25519", "id_ed25519_sk",
  ]
  /// Files whose names mean a secret only in a certain folder. `secrets` is the folder of a store.
  private static let places: Set = [
    "secrets/seed", "secrets/registry.note", ".aws/credentials", ".kaggle/kaggle.json",
  ]
  private static let exampleEndings = [".example", ".sample", ".template", ".dist"]

  /// - Parameter path: the names of the folders and of the file.
  package static func isName(_ path: [String]) -> Bool {
    // An editor keeps its copy of a file under the same name with a tilde.
    guard let name = path.last.map({ ($0.hasSuffix("~") ? $0.dropLast() : $0[...]).lowercased() }) else { return false }
    return names.contains(name) || places.contains(path.suffix(2).joined(separator: "/"))
      || name.hasPrefix(".env.") && !exampleEndings.contains(where: name.hasSuffix)
      || name.hasSuffix(".env") && !exampleEndings.contains(where: ("." + name.dropLast(4)).hasSuffix)
  }

  static func isContent(_ content: Content) throws -> Bool {
    guard let start = try content(Int(maximumByteCount)) else { return false }
    if start.byteCount <= maximumByteCount, isKeyOrToken(start.bytes) { return true }
    return try StoredData.isContent { try $0 <= maximumByteCount ? start : content($0) }
  }

  private static func isKeyOrToken(_ bytes: [UInt8]) -> Bool {
    let text = bytes.dropFirst(bytes.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0).trimmed { $0 <= 32 }
    return KeyPair(secretKey: bytes) != nil || isIdentity(text) || isPrivateKey(text) || isTokenFile(text)
  }

  /// The file of `--identity` or `--key-file`. Its second half is the public key of its first, unlike that of a hash.
  private static func isIdentity(_ text: ArraySlice<UInt8>) -> Bool {
    text.count == 128 && Hex.decode(String(decoding: text, as: UTF8.self)).flatMap { KeyPair(secretKey: $0) } != nil
  }

  /// A key of OpenSSH, TLS or PGP, which may follow certificates, or the attributes that `openssl pkcs12` prints.
  private static func isPrivateKey(_ text: ArraySlice<UInt8>) -> Bool {
    let start = "-----BEGIN ".utf8
    return (text.starts(with: start) || text.starts(with: "Bag Attributes".utf8))
      && lines(of: text).contains { line in
        line.starts(with: start)
          && ["PRIVATE KEY-----", "PRIVATE KEY BLOCK-----"].contains {
            line.reversed().starts(with: $0.utf8.reversed())
          }
      }
  }

  /// A saved token or invitation, or a permissions file with a token.
  private static func isTokenFile(_ text: ArraySlice<UInt8>) -> Bool {
    var hasToken = false
    for line in lines(of: text) where line.first != UInt8(ascii: "#") {
      let words = line.split(maxSplits: 2) { $0 <= 32 }
      let isPermission = words.count > 1 && ["read", "write", "admin"].contains { words[0].starts(with: $0.utf8) }
      guard isPermission || isToken(line) else { return false }
      // People may choose the tokens of a permissions file themselves, with any characters.
      if !isPermission || words[1].starts(with: "hf_".utf8) && words[1].count >= 16 { hasToken = true }
    }
    return hasToken
  }

  private static func isToken(_ word: ArraySlice<UInt8>) -> Bool {
    ["hf_", "invite-"].contains { start in
      let rest = word.dropFirst(start.utf8.count)
      return word.starts(with: start.utf8) && rest.count >= 32
        && rest.allSatisfy { 0x30...0x39 ~= $0 || 0x61...0x7a ~= $0 | 0x20 }
    }
  }

  private static func lines(of text: ArraySlice<UInt8>) -> some Sequence<ArraySlice<UInt8>> {
    text.split(separator: 10).lazy.map { $0.trimmed { $0 <= 32 } }.filter { !$0.isEmpty }
  }
}
