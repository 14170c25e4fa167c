/// A time of losses, which ends when everything has arrived that was sent before it began.
struct Recovery {
  /// The first packet after it; nil when there is none.
  private(set) var end: UInt32?

  mutating func begin(until next: UInt32) { end = end ?? next }

  mutating func beginAgain(until next: UInt32) { end = next }

  mutating func finish(at oldest: UInt32) {
    if let end, oldest.distance(after: end) >= 0 { self.end = nil }
  }
}

/// The state of a stream's single timer (docs/reference/formats/udx.md §7.3).
struct RetransmissionTimer {
  /// When the timeout began to run.
  private var start: UInt64 = 0
  /// Whether it passed since the last answer.
  private var hasPassed = false
  var lastSentAt: UInt64 = 0
  /// Whether a probe was sent since the last sample of the round trip, or is to be sent now.
  var hasProbed = false
  var mustProbe = false
  /// Whether packets wait only for their time.
  var isPaced = false

  /// Clocks and processes are late now and then: a probe that comes too early is sent for nothing.
  private static let probeSlack: UInt64 = 10

  mutating func restart(at now: UInt64) {
    start = now
    hasPassed = false
  }

  mutating func pass(at now: UInt64) {
    start = now
    hasPassed = true
  }

  mutating func probe(at now: UInt64) {
    mustProbe = true
    hasProbed = true
    start = now
  }

  func timeout(_ roundTrip: RoundTrip) -> UInt64 { start + roundTrip.timeout * (hasPassed ? 2 : 1) }

  /// When the last packet is sent again because nothing after it could show that it is lost.
  func probeTime(_ roundTrip: RoundTrip) -> UInt64? {
    guard !hasProbed, !hasPassed, let milliseconds = roundTrip.milliseconds else { return nil }
    return lastSentAt + 2 * milliseconds + Self.probeSlack
  }
}

/// How much the peer will take (docs/reference/formats/udx.md §5).
struct RemoteWindow {
  private(set) var byteCount = 4 << 20
  /// The numbers in the datagram that said so.
  private var sequence: UInt32
  private var acknowledgement: UInt32
  /// When to ask for it again while it is closed.
  var askAt: UInt64?
  /// Questions that the peer has not answered.
  var unansweredCount = 0

  init(sequence: UInt32, acknowledgement: UInt32) {
    self.sequence = sequence &- 1
    self.acknowledgement = acknowledgement
  }

  /// Takes the window of a datagram, unless it is older than the last one.
  mutating func update(_ header: UDXHeader) {
    let distance = header.sequence.distance(after: sequence)
    guard distance > 0 || (distance == 0 && header.acknowledgement.distance(after: acknowledgement) >= 0) else {
      return
    }
    (sequence, acknowledgement, byteCount) = (header.sequence, header.acknowledgement, Int(header.window))
  }
}

extension UDXStream {
  /// The peer is gone when a packet was not answered so many times.
  private static let maximumTimeoutCount = 7

  private var canProbe: Bool {
    recovery.end == nil && flight.deliveredCount == 0 && flight.lost.count == 0
  }

  func updateDeadline(at now: UInt64) {
    var next = UInt64.max
    if path == nil {
      if let earlySince { next = earlySince + agenda.settings.earlyDataMilliseconds }
    } else {
      if let acknowledgeAt { next = acknowledgeAt }
      if let askAt = remoteWindow.askAt { next = min(next, askAt) }
      if timer.isPaced { next = min(next, pacer.openTime(bytesPerMillisecond: control.bytesPerMillisecond)) }
      if flight.missingCount > 0 { next = min(next, flightDeadline) }
    }
    deadline = next == .max ? nil : next
    agenda.setDeadline(deadline, of: self)
  }

  private var flightDeadline: UInt64 {
    if let late = flight.lateDeadline { return late }
    let timeout = timer.timeout(flight.roundTrip)
    guard canProbe, let probe = timer.probeTime(flight.roundTrip) else { return timeout }
    return min(timeout, probe)
  }

  /// Does what is due at `now`.
  func expire(at now: UInt64) {
    guard path != nil else {
      dropEarlyData()
      return updateDeadline(at: now)
    }
    if flight.missingCount > 0, now >= flightDeadline {
      if flight.lateDeadline != nil {
        findLosses(at: now)
      } else if now >= timer.timeout(flight.roundTrip) {
        guard flight.timeOut(at: now) < Self.maximumTimeoutCount else { return giveUp() }
        recovery.beginAgain(until: flight.next)
        timer.pass(at: now)
        control.timedOut()
      } else {
        timer.probe(at: now)
      }
    }
    if remoteWindow.unansweredCount >= Self.maximumTimeoutCount, now >= remoteWindow.askAt ?? .max {
      return giveUp()
    }
    agenda.addReady(self)
  }
}
