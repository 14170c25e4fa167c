internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto
internal import UDX

/// A key under which clients reach this node, and the nodes through which they find it.
struct Server {
  /// The steps by which it announces itself.
  enum Round { case resting, searching, announcing }

  let keyPair: KeyPair
  let admits: (Fixed32) -> Bool
  var isClosing = false
  /// Whether clients can find it.
  var isAnnounced = false
  /// Whether a check has failed since the last round with success.
  var wasLost = false

  /// The nodes that store its announcement, with its address as they see it.
  var relays: [HolepunchOffer.Relay] = []
  /// Those of the round before. A client may have heard of them a moment ago.
  var formerRelays: [HolepunchOffer.Relay] = []
  /// How the nodes of the last search saw it.
  var samples = NATSamples()
  /// The closest nodes of the last round: the next one begins there, and so finds the same ones.
  var closest: [DHTAddress] = []
  var round = Round.resting
  /// Rounds without success, one after another.
  var failureCount = 0
  var lastRound: UInt64?
  /// When the next round begins; when one is running, when it is given up.
  var nextRound: UInt64
  /// When the relays are asked again whether clients can find the server there.
  var nextCheck = UInt64.max
  /// Nodes that still have to hear that it is closed.
  var farewellCount = 0

  var target: Fixed32 { DHTTarget.of(keyPair.publicKey) }
  var nextDeadline: UInt64 { isClosing ? .max : min(nextRound, nextCheck) }

  func hasRelay(_ address: DHTAddress) -> Bool { (relays + formerRelays).contains { $0.relayAddress == address } }

  /// At how many nodes a server is announced.
  static let relayCount = 3
  /// Time between two checks. A NAT keeps the way for much longer.
  static let checkInterval: UInt64 = 5000
  /// Announcements live for 13 minutes or more.
  static let roundInterval: UInt64 = 300_000
  /// Rounds that something makes necessary are at least so far apart.
  static let shortestInterval: UInt64 = 5_000
  /// A round that takes longer is given up.
  static let longestRound: UInt64 = 60_000

  init(keyPair: KeyPair, admits: @escaping (Fixed32) -> Bool, now: UInt64) {
    self.keyPair = keyPair
    self.admits = admits
    nextRound = now
  }
}

/// A client that has shaken hands. The stream belongs to it as soon as it sends something there.
struct WaitingClient {
  let stream: UDXStream
  let outcome: NoiseHandshake.Outcome
  let server: Fixed32
  var punch: ServerPunch?
}

/// A server's answer to one handshake, however often it arrives.
struct HandshakeAnswer: Sendable {
  /// Nil: no answer at all, as if there were no server.
  let noise: [UInt8]?
}
