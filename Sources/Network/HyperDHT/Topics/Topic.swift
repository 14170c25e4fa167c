internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto

/// A topic of this node: 32 bytes under which peers find each other.
struct Topic {
  enum Round { case resting, searching, announcing }

  /// The key that others find there; nil when this side only looks for others.
  let keyPair: KeyPair?
  var isClosing = false

  var round = Round.resting
  /// The peers that this round has found.
  var found: Set<Fixed32> = []
  /// The answers of nodes that already name this side.
  var listing: [DHTReply] = []
  /// The closest nodes of the last round: the next one begins there, and so finds the same ones.
  var closest: [DHTAddress] = []
  /// When each node last took the announcement.
  var announced: [DHTAddress: UInt64] = [:]

  /// Rounds with success so far, and those without since then.
  var roundCount = 0
  var failureCount = 0
  /// When the next round begins; when one is running, when it is given up.
  var nextRound: UInt64
  /// Nodes that still have to hear that this side has left.
  var farewellCount = 0

  var nextDeadline: UInt64 { isClosing ? .max : nextRound }

  /// The first waits between rounds. Of two peers that begin together, each may look before the other is announced. And a
  /// peer that begins while the network is split has no other way to hear of those on the other side.
  private static let firstWaits: [UInt64] = [1_000, 5_000, 30_000, 60_000, 120_000, 240_000]
  /// The later ones, to which up to two minutes are added. Nodes forget an announcement after 13 minutes or more.
  private static let laterWait: UInt64 = 600_000
  /// After this time no node has an announcement any more.
  static let longestLife: UInt64 = 1_700_000
  /// A round that takes longer is given up.
  static let longestRound: UInt64 = 60_000
  /// The most peers that one round takes note of.
  static let maximumFoundCount = 256

  init(keyPair: KeyPair?, now: UInt64) {
    self.keyPair = keyPair
    nextRound = now
  }

  /// How long to wait after a round with success.
  func wait(using generator: inout some RandomNumberGenerator) -> UInt64 {
    roundCount <= Self.firstWaits.count
      ? Self.firstWaits[max(0, roundCount - 1)] : Self.laterWait + UInt64.random(in: 0...120_000, using: &generator)
  }
}
