import HypercoreCrypto
import ProtomuxRPC
import RegistryClient
import Synchronization
import ToolKit
import Transport
import TransportToolKit

/// The connection to one server at a time, and the failures since the last answer. Use it only on the main thread.
///
/// It counts the failures of attempts, not those of each call, since concurrent calls fail together.
struct ServerLink {
  enum State {
    case none
    case waiting(until: UInt64)
    case connecting(until: UInt64)
    case open(RPCClient)
  }

  /// Why an attempt has failed.
  enum Cause {
    /// The server said nothing in time, or sent the caller elsewhere. This uses up time, and none of `--retries`.
    case timeout
    case integrity
    /// The server has proved its key, and then ended the connection.
    case hangUp
    /// The server has refused to open the channel, and so has taken no call.
    case rejection
    case other
  }

  /// How much longer to wait for the network to report a timeout. It reports nothing while it looks up a host name.
  static let graceMilliseconds: UInt64 = 250

  private(set) var state = State.none
  /// The number of the latest connection.
  private(set) var number = 0
  private let settings: CallSettings
  private var rotation: ServerRotation
  private var isIntegrityFailure = false
  private var lastCause: Cause?
  /// Why the last server could not be reached by its key.
  private var dhtFailure: DHTFailure?
  /// The servers that have rejected the channel; nil once anything else has happened. Each gets a second attempt,
  /// since a node also rejects the channel while it stops.
  private var rejecting: Set<Int>? = []
  /// The channels that the last of them has offered instead.
  private var offers: [RPCChannel] = []

  init(_ settings: CallSettings) {
    self.settings = settings
    rotation = ServerRotation(count: settings.servers.count, startingAt: Int.random(in: settings.servers.indices))
  }

  var server: ServerArgument { settings.servers[rotation.current] }

  /// Begins to connect.
  ///
  /// - Parameter onOpen: gets the number of the connection, on the event loop.
  mutating func dial(
    on loop: TransportLoop, within limit: UInt64, _ mailbox: Mailbox<CallEvent>,
    onOpen: @escaping @Sendable (Int, RPCClient) -> Void
  ) {
    number += 1
    state = .connecting(until: SystemClock.monotonic.milliseconds + limit + Self.graceMilliseconds)
    var transport = TransportSettings()
    transport.connectTimeoutMilliseconds = limit
    transport.handshakeTimeoutMilliseconds = limit
    transport.maximumFrameByteCount = 16 << 20
    let number = number
    RPCClient.dial(
      server.peer, on: loop, keyPair: settings.identity, settings: transport, channel: settings.channel
    ) { client in
      Interruption.shared.client.withLock { $0 = client }
      onOpen(number, client)
    } onEnd: {
      mailbox.post(.disconnected(number, $0))
    }
  }

  /// Takes a new connection. Returns false when it comes too late.
  mutating func opened(_ connection: Int, _ client: RPCClient) -> Bool {
    guard connection == number, case .connecting = state else { return false }
    state = .open(client)
    return true
  }

  mutating func close() {
    number += 1
    if case .open(let client) = state { client.abort() }
    state = .none
  }

  mutating func answered() {
    rotation.answered()
    isIntegrityFailure = false
    (lastCause, rejecting) = (nil, nil)
  }

  /// Notes why the connection has ended, and says it in words.
  mutating func ended(_ reason: TransportError) -> (text: String, cause: Cause) {
    dhtFailure = reason.dhtFailure
    if case .open(let client) = state, let offers = client.offersAfterRejection {
      self.offers = offers
      return (RPCError.rejected.message, .rejection)
    }
    // This side closes a connection only after the server has closed the channel on it.
    let text = if case .closed = reason { "the server closed the RPC channel" } else { "\(reason)" }
    if reason.isIntegrityFailure { return (text, .integrity) }
    if reason.isTimeout { return (text, .timeout) }
    return if case .open = state { (text, .hangUp) } else { (text, .other) }
  }

  /// Reports a failed attempt, and turns to the next server.
  ///
  /// - Parameter hasCallsInDoubt: whether calls were sent that have no answer.
  /// - Returns: what to tell the user when no attempt is left; nil otherwise.
  mutating func failed(_ reason: String, _ cause: Cause, hasCallsInDoubt: Bool) -> String? {
    if cause != .rejection { rejecting = nil }
    let isRejectedAgain = rejecting?.insert(rotation.current).inserted == false
    // The rejection of the only server is told once, by the error.
    if !settings.isQuiet, !isRejectedAgain, rejecting == nil || settings.servers.count > 1 {
      Messages.warning(reason.contains(server.place) ? reason : "\(server.place): \(reason)")
    }
    isIntegrityFailure = isIntegrityFailure || cause == .integrity
    lastCause = cause
    // The time limit ends a row of timeouts. Without retries, no call is made twice.
    rotation.failed(
      isFinal: cause == .integrity || isRejectedAgain,
      isTimeout: cause == .timeout && (settings.retryCount > 0 || !hasCallsInDoubt))
    guard rotation.hardFailureCount <= settings.retryCount, !rotation.isExhausted else {
      return rotation.failureCount == 1 ? "no answer" : "no answer in \(rotation.failureCount) attempts"
    }
    var generator = SystemRandomNumberGenerator()
    let delay = rotation.delayMilliseconds(using: &generator)
    if delay > 0 { state = .waiting(until: SystemClock.monotonic.milliseconds + delay) }
    return nil
  }

  /// Schedules another dial of the same server, without counting a failure.
  mutating func redial() { state = .waiting(until: SystemClock.monotonic.milliseconds + 100) }

  /// Whether another server has not failed since the last answer.
  var hasAlternative: Bool { settings.retryCount > 0 && rotation.failureCount + 1 < settings.servers.count }

  /// The error with which the tool ends when no server has answered.
  func noAnswer(_ text: String) -> ToolError {
    if isIntegrityFailure, rotation.isExhausted {
      return ToolError(.integrity, text, hint: "check the key and the address of the server")
    }
    if rejecting?.count == settings.servers.count {
      return ToolError(
        .temporary, "\(settings.method): \(RPCError.rejected.message)", hint: ChannelOptions.hint(offers: offers))
    }
    return ToolError(
      .temporary, "\(settings.method): \(text)", hints: [dhtFailure?.nextStep ?? nextStep].compactMap(\.self))
  }

  private var nextStep: String? {
    if lastCause == .rejection { return ChannelOptions.hint(offers: offers) }
    guard lastCause == .hangUp else {
      if settings.isOfStore {
        return
          "the node of this store may not be running, or may be waiting for a majority of the indexers: "
          + "\(here: "registry-admin status") shows its state, and \(here: "registry-admin start") starts a "
          + "stopped node"
      }
      return settings.servers.count == 1
        ? "check that the server is running; for more details, run \(here: "rpc-call --ping") against that server" : nil
    }
    guard settings.hasKeptIdentity else {
      return "the server is running, but closes the connection; its log messages may say why"
    }
    return "the server is running, but closes the connection; a JavaScript node allows only one "
      + "connection per key, so give each concurrent caller its own --identity"
  }
}

extension TransportError {
  /// Whether the server has the wrong key or breaks the protocol. Calling it again does not help.
  var isIntegrityFailure: Bool {
    switch self {
    case .secureStream, .muxer: true
    default: false
    }
  }
}
