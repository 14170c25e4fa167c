import ByteCoding
import HyperDHT
import HypercoreCrypto
import Hyperswarm
import UDX

/// One end of an encrypted stream over datagrams, with the default timers of a `Connection`.
final class SwarmStream: SwarmConnection {
  typealias Failure = String

  enum State: Equatable {
    /// The client has not yet shown that its handshake was no repetition.
    case unproven
    case open
    /// The peer has until then to confirm the end.
    case closed(deadline: UInt64)
  }

  let stream: UDXStream
  let outcome: NoiseHandshake.Outcome
  private(set) var state = State.unproven
  private(set) var isUsed = false
  private unowned let member: SwarmMember
  private var secure: SecureStream
  private var lastRead: UInt64
  private var lastWrite: UInt64

  private static let handshakeTimeout: UInt64 = 10_000
  private static let keepAlive: UInt64 = 5_000
  private static let farewell: UInt64 = 2_000

  init(_ peer: PeerConnection, header: [UInt8], of member: SwarmMember) {
    stream = peer.stream
    outcome = peer.outcome
    self.member = member
    secure = SecureStream(role: peer.role, outcome: peer.outcome, header: header)
    (lastRead, lastWrite) = (member.now, member.now)
  }

  var key: Fixed32 { outcome.remotePublicKey }
  var role: StreamRole { secure.role }
  var isOutgoing: Bool { role == .initiator }
  var isUnanswered: Bool { stream.unacknowledgedByteCount > 0 }
  var isSilent: Bool { silenceMilliseconds > 2 * Self.keepAlive + 1_000 }
  var silenceMilliseconds: UInt64 { member.now - lastRead }

  func start() {
    stream.write(secure.takeOutput())
    if isOutgoing { open() }
  }

  private func open() {
    guard state == .unproven, member.swarm.admits(self, with: key, now: member.now) else { return }
    state = .open
    member.onEvent(.opened(self))
  }

  func send(_ message: [UInt8]) {
    guard state == .open else { return }
    try! secure.send(message)
    stream.write(secure.takeOutput())
    lastWrite = member.now
  }

  func probe() { send([]) }
  func closeAsDuplicate() { close("duplicate") }

  func close(_ reason: String) {
    if case .closed = state { return }
    let wasOpen = state == .open
    state = .closed(deadline: member.now + Self.farewell)
    stream.end()
    if wasOpen { member.onEvent(.closed(self, reason: reason)) }
    member.swarm.closed(self, with: key, because: reason, now: member.now)
  }

  func handle(_ event: UDXEvent) {
    switch event {
    case .readable: read()
    case .ended: close("closed by the peer")
    case .closed(_, let error): close(error?.description ?? "closed by the peer")
    case .message, .moved, .outputTaken: break
    }
  }

  /// A frame that does not decrypt ends the run: the stream has delivered other bytes than were written.
  private func read() {
    stream.read { secure.receive($0) }
    lastRead = member.now
    while let message = try! secure.next() {
      open()
      isUsed = true
      if state == .open, !message.isEmpty { member.onEvent(.message(self, message)) }
    }
    if secure.isOpen { open() }
  }

  var nextDeadline: UInt64 {
    switch state {
    case .unproven: lastRead + Self.handshakeTimeout
    case .open: lastWrite + Self.keepAlive
    case .closed(let deadline): deadline
    }
  }

  func expire() {
    switch state {
    case .unproven: close("no handshake")
    case .open: probe()
    case .closed:
      stream.destroy()
      member.remove(self)
    }
  }
}
