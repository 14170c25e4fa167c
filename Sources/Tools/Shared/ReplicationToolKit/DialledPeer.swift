import HypercoreCrypto
import ToolKit
import Transport

/// A peer that a run connects to, and whether it is worth another attempt.
struct DialledPeer {
  enum State: Equatable {
    case due(at: UInt64)
    case dialling
    case connected
    case givenUp
  }

  /// What the peer has shown so far.
  enum Standing: Comparable {
    case unknown
    /// It has proved its key, and said no more.
    case reached
    /// It has none of the logs.
    case lacking
    /// It has opened a log.
    case sharing
  }

  let address: PeerAddress
  /// Whether the user has named it. Otherwise a search has found it.
  let isNamed: Bool
  var state = State.due(at: 0)
  var standing = Standing.unknown
  /// Whether the run is still at its first attempt with this peer, or at the connection that came of it.
  var isFirst = true
  /// Why and when its last connection ended.
  private(set) var loss: (reason: TransportError, time: UInt64)?
  /// Why the last attempt since then has failed.
  private(set) var failure: TransportError?
  private var hangUpCount = 0
  private var backoff = Backoff(firstMilliseconds: TimeScale.scaled(250), limitMilliseconds: TimeScale.scaled(2_000))

  /// A server refuses a key by closing the connection without a word. Only repetition tells that from an accident.
  private static let hangUpLimit = 3

  init(_ address: PeerAddress, isNamed: Bool) {
    self.address = address
    self.isNamed = isNamed
  }

  /// Whether it has no connection, but may get one.
  var isSought: Bool { state != .connected && state != .givenUp }

  mutating func connected() {
    state = .connected
    standing = max(standing, .reached)
  }

  mutating func failed(_ error: TransportError, at now: UInt64) {
    failure = error
    pause(after: error, at: now)
  }

  /// - Parameter lastGain: when the run last got on.
  mutating func lost(_ reason: TransportError, lastGain: UInt64, at now: UInt64) {
    if lastGain > loss?.time ?? 0 { backoff.reset() }
    (loss, failure) = ((reason, now), nil)
    pause(after: reason, at: now)
  }

  private mutating func pause(after error: TransportError, at now: UInt64) {
    var generator = SystemRandomNumberGenerator()
    state = mayPass(error) ? .due(at: now + backoff.fail(using: &generator)) : .givenUp
    isFirst = false
  }

  private mutating func mayPass(_ error: TransportError) -> Bool {
    if case .secureStream(.unexpectedRemoteKey) = error { return false }
    switch standing {
    case .sharing: return true
    case .lacking: return false
    // Announcements outlive their servers, and a server in a DHT refuses a key by silence.
    case .unknown: return error.isOutage && (isNamed || error.dhtFailure != .noAnswer)
    case .reached:
      if case .connectFailed = error { return true }
      if !error.isOutage { hangUpCount += 1 }
      return hangUpCount < Self.hangUpLimit
    }
  }

  /// What has happened to it, for the message of a run that gives up.
  var story: String? {
    let name = address.address == .dht ? "\(address)" : "\(address.address)"
    guard let loss else { return failure.map(text) }
    return "the connection with \(name) ended: \(loss.reason)" + (failure.map { "; then: \($0)" } ?? "")
  }

  /// The error, with the peer in front unless it names the address already.
  func text(_ error: TransportError) -> String {
    switch error {
    case .connectFailed where address.address != .dht, .connectTimeout where address.address != .dht: "\(error)"
    default: "\(address): \(error)"
    }
  }
}
