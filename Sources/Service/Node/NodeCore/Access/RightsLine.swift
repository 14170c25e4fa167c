package import ByteCoding
import HypercoreCrypto
package import RegistryCalls

/// A line of a permissions file: `RIGHT HOLDER NAME`, separated by spaces or tabs. The right is `read`, `write`,
/// `write:PREFIX` or `admin`. Blank lines and lines that begin with `#` are ignored.
package struct RightsLine: Sendable, Hashable {
  package enum Holder: Sendable, Hashable {
    case key(Fixed32)
    case token(hash: Fixed32)

    package init(token: String) { self = .token(hash: RightsLine.hash(ofToken: token)) }
  }

  /// Why a line is invalid. The text never contains a token.
  package struct Fault: Error, CustomStringConvertible { package let description: String }

  /// The prefix that tells tokens from keys. llama.cpp sends only tokens that have it.
  package static let tokenPrefix = "hf_"
  /// The length of the shortest token: enough for 64 random bits.
  private static let minimumTokenLength = 16

  package let holder: Holder
  package let grant: Grant

  init(_ grant: Grant, to holder: Holder) {
    var grant = grant
    if case .token = holder { grant.isOfToken = true }
    (self.grant, self.holder) = (grant, holder)
  }

  package static func newToken() -> String { tokenPrefix + Hex.encode(Array(Fixed32.random().bytes.prefix(20))) }
  static func hash(ofToken token: String) -> Fixed32 { Blake2b.hash(Array(token.utf8)) }

  /// Parses a line; nil for a blank line or a comment.
  ///
  /// - Parameter hasKeys: whether the file names keys. Its tokens must then look like tokens: a key is no secret, and a
  ///   mistyped one must not become a token.
  package init?(_ line: some StringProtocol, hasKeys: Bool) throws(Fault) {
    let words = line.split { $0.isWhitespace }.map { String($0) }
    guard let first = words.first, !first.hasPrefix("#") else { return nil }
    let name = words.dropFirst(2).drop { $0 == "#" }.joined(separator: " ")
    guard let grant = Self.grant(first, name) else {
      throw Fault(description: "a line must begin with read, write, admin or write:PREFIX")
    }
    guard words.count > 1 else {
      throw Fault(description: "the \(hasKeys ? "key or token" : "token") is missing after \(first)")
    }
    self.init(
      grant, to: try !hasKeys || words[1].hasPrefix(Self.tokenPrefix) ? Self.token(words[1]) : Self.key(words[1]))
  }

  /// Parses the first word of a line; nil if it names no permission.
  package static func grant(_ word: String, _ name: String = "") -> Grant? {
    if let prefix = prefix(in: word, after: "write:") { return Grant(.write, prefix: prefix, name: name) }
    return ["read": .read, "write": .write, "admin": .admin][word].map { Grant($0, name: name) }
  }

  /// The rest of a word such as `write:PREFIX`; nil if the word begins otherwise, has no rest, or has white space.
  static func prefix(in word: String, after start: String) -> String? {
    guard word.utf8.starts(with: start.utf8), !word.contains(where: \.isWhitespace) else { return nil }
    let rest = word.utf8.dropFirst(start.utf8.count)
    return rest.isEmpty ? nil : String(decoding: rest, as: UTF8.self)
  }

  private static func key(_ word: String) throws(Fault) -> Holder {
    guard let key = try? KeyIdentifier.decode(word) else {
      throw Fault(
        description: "the permission must be followed by a public key, or by a token that begins with \(tokenPrefix)")
    }
    return .key(key)
  }

  private static func token(_ word: String) throws(Fault) -> Holder {
    guard word.utf8.count >= minimumTokenLength else {
      throw Fault(description: "a token must have at least \(minimumTokenLength) characters")
    }
    // Allow only the characters that clients can send after `Bearer` (RFC 6750).
    guard word.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-._~+/=".contains($0)) }) else {
      throw Fault(description: "a token may contain only letters, digits and -._~+/=")
    }
    return Holder(token: word)
  }
}
