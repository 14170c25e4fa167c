import ByteCoding
import HypercoreCrypto

/// The tokens that this node gives out: a sender that returns one has proved its address (docs/reference/formats/dht.md §4).
struct RoundtripTokens: Sendable {
  /// The older and the newer secret.
  private(set) var secrets: (Fixed32, Fixed32)
  private var nextRotation: UInt64

  /// How long a secret is the newer one.
  static let rotationMilliseconds: UInt64 = 7500

  init(secrets: (Fixed32, Fixed32), now: UInt64) {
    self.secrets = secrets
    nextRotation = now + Self.rotationMilliseconds
  }

  /// The token for a host at this time.
  func token(for host: IPv4Address) -> Fixed32 { Self.token(for: host, secret: secrets.1) }

  func accepts(_ token: Fixed32, from host: IPv4Address) -> Bool {
    token == Self.token(for: host, secret: secrets.1) || token == Self.token(for: host, secret: secrets.0)
  }

  /// Replaces the older secret for each rotation that is due. Two rotations replace both, so more are not needed.
  mutating func advance(to now: UInt64) {
    guard now >= nextRotation else { return }
    let missed = (now - nextRotation) / Self.rotationMilliseconds + 1
    for _ in 0..<min(missed, 2) { rotate() }
    nextRotation += missed * Self.rotationMilliseconds
  }

  mutating func rotate() { secrets = (secrets.1, Blake2b.hash(secrets.0.bytes)) }

  private static func token(for host: IPv4Address, secret: Fixed32) -> Fixed32 {
    Blake2b.hash(Array(host.description.utf8), key: secret.bytes)
  }
}
