import ByteCoding
import HypercoreCrypto
public import RegistryNode

/// A secret text that gives its bearer a right.
///
/// A file of tokens has one in each line: the right (`read`, `write` or `admin`), the token, and any comment, separated
/// by spaces or tabs. Blank lines and lines that begin with `#` are skipped.
public struct AccessToken: Sendable {
  public let right: RegistryRights.Need
  /// The comment of its line.
  package private(set) var name = ""
  /// Comparing hashes takes the same time wherever two tokens differ, and whatever their lengths.
  private let hash: Fixed32

  /// Why a file of tokens cannot be used. Never holds a token.
  public struct Failure: Error, CustomStringConvertible {
    /// The line, from 1; nil when it is about the whole file.
    public let line: Int?
    public let description: String
  }

  public init(_ text: String, right: RegistryRights.Need) {
    self.right = right
    hash = Blake2b.hash(Array(text.utf8))
  }

  package func matches(_ text: String) -> Bool { constantTimeEqual(Blake2b.hash(Array(text.utf8)), hash) }

  /// The shortest token, in characters: enough for 64 random bits.
  public static let minimumLength = 16

  /// Reads the lines of a file.
  public static func list(_ lines: [String]) throws(Failure) -> [AccessToken] {
    var tokens: [AccessToken] = []
    for (index, line) in lines.enumerated() {
      let words = line.split { $0.isWhitespace }
      guard let first = words.first, !first.hasPrefix("#") else { continue }
      func fail(_ text: String) -> Failure { Failure(line: index + 1, description: text) }
      let rights: [String: RegistryRights.Need] = ["read": .read, "write": .write, "admin": .admin]
      guard let right = rights[String(first)] else { throw fail("a line begins with read, write or admin") }
      guard words.count > 1 else { throw fail("the token is missing after \(first)") }
      let token = String(words[1])
      guard token.utf8.count >= minimumLength else { throw fail("a token has at least \(minimumLength) characters") }
      guard token.utf8.allSatisfy({ isTokenByte($0) }) else {
        throw fail("a token has only letters, digits and -._~+/=")
      }
      tokens.append(AccessToken(token, right: right))
      tokens[tokens.count - 1].name = words.dropFirst(2).drop { $0 == "#" }.joined(separator: " ")
    }
    guard !tokens.isEmpty else { throw Failure(line: nil, description: "there is no token") }
    return tokens
  }

  /// The characters that clients can send after `Bearer` (RFC 6750).
  private static func isTokenByte(_ byte: UInt8) -> Bool {
    switch byte {
    case 0x30...0x39, 0x41...0x5a, 0x61...0x7a: true
    default: "-._~+/=".utf8.contains(byte)
    }
  }
}
