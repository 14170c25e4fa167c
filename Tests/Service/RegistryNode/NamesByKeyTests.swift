import CompactEncoding
import HypercoreCrypto
import RegistryNode
import Testing

/// Names are added after keys, and nowhere else.
@Suite struct NamesByKeyTests {
  private let key = Blake2b.hash([1])
  private let other = Blake2b.hash([2])

  @Test func namesFollowKeys() {
    var names = NamesByKey()
    names.add("ben", for: [key])
    let (text, hex) = (KeyIdentifier.encode(key), key.description)
    for (line, expected) in [
      ("\(text) is silent", "\(text) (ben) is silent"),
      ("votes of 1 of: \(text), x", "votes of 1 of: \(text) (ben), x"),
      ("key=\(hex)", "key=\(hex) (ben)"),
      ("peer \(text)@127.0.0.1:80: connected", "peer \(text)@127.0.0.1:80 (ben): connected"),
      ("`rotate \(text) NEW` and \(text)", "`rotate \(text) NEW` and \(text) (ben)"),
      ("\(text)x", "\(text)x"), (KeyIdentifier.encode(other), KeyIdentifier.encode(other)), ("", ""),
    ] { #expect(names.beside(line) == expected) }
  }
}
