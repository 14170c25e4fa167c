/// Fills the slowest link of the path and keeps the queue before it short (docs/reference/formats/udx.md §7.4).
///
/// It measures the rate at which packets arrive, and the shortest time of an answer. Their product is what fits onto the
/// path; a little more keeps the link busy. That little grows more slowly than the rate, so that of two streams on one link
/// the slower one gains. A lost packet says nothing about the rate, so random losses cost no more than their repetition.
final class BandwidthControl: CongestionControl {
  private enum Phase {
    /// Doubles the window with each round trip, until no more arrives for it.
    case startup
    case cruise
    /// Keeps next to nothing on its way for a moment, so that the shortest time of an answer shows.
    case pause(until: UInt64?)
  }

  private static let minimumPacketCount = 4.0
  private static let maximumPacketCount = 8192.0
  /// How long the shortest round trip stays valid.
  private static let roundTripPeriod: UInt64 = 10_000
  private static let pauseMilliseconds: UInt64 = 100

  private var phase = Phase.startup
  private var window = 10.0
  /// Packets in a millisecond.
  private var bandwidth = MaximumOfRounds(roundCount: 4)
  private var minimumRoundTrip: UInt64?
  private var minimumAt: UInt64 = 0
  private var lumps = Lumps()
  /// How much of what is sent beyond the path's measure, as a share: less while it only gets lost.
  private var surplus = 1.0

  private var round: UInt64 = 0
  /// A round ends when a packet arrives that left after so many had arrived.
  private var roundEnd: UInt64 = 0
  /// Packets of this round.
  private var arrivedCount = 0
  private var lostCount = 0
  /// The rate at which the startup was last seen to gain, and the rounds since then.
  private var gainedBandwidth = 0.0
  private var roundsWithoutGain = 0

  // MARK: What the stream asks

  var packetCount: Int {
    if case .pause = phase { return Int(min(window, Self.minimumPacketCount)) }
    return Int(window)
  }

  var bytesPerMillisecond: Int? {
    // On a short path the clock is too coarse, and the window alone limits the stream.
    guard let minimumRoundTrip, minimumRoundTrip > 2, bandwidth.value > 0 else { return nil }
    let gain = if case .startup = phase { 2.885 } else { 1.25 }
    return max(1, Int(gain * bandwidth.value * Double(UDXStream.payloadByteCount)))
  }

  // MARK: What the stream tells

  func lost(packetCount: Int) { lostCount += packetCount }

  func timedOut() { window = Self.minimumPacketCount }

  func delivered(_ report: DeliveryReport) {
    arrivedCount += report.packetCount
    measure(report)
    if report.deliveredBefore >= roundEnd { endRound(report) }
    pause(report)
    let count = Double(report.packetCount)
    if case .startup = phase {
      window += count
    } else {
      let target = target
      window = window < target ? min(window + count, target) : max(window - count, target)
    }
    window = min(max(window, Self.minimumPacketCount), Self.maximumPacketCount)
  }

  private var target: Double {
    let path = bandwidth.value * Double(minimumRoundTrip ?? 1)
    return path + surplus * (0.25 * path + 13 * bandwidth.value.squareRoot()) + lumps.packetCount(bandwidth.value)
  }

  private func measure(_ report: DeliveryReport) {
    if let roundTrip = report.roundTrip, roundTrip <= minimumRoundTrip ?? .max {
      (minimumRoundTrip, minimumAt) = (max(1, roundTrip), report.now)
    }
    let sample = report.rate
    if sample.milliseconds >= minimumRoundTrip ?? 1 {
      let rate = Double(sample.packetCount) / Double(sample.milliseconds)
      // With little to send, the rate is below the path's capacity.
      if !sample.isLimited || rate >= bandwidth.value { bandwidth.add(rate, in: round) }
    }
    lumps.add(packetCount: report.packetCount, at: report.now, bandwidth: bandwidth.value, in: round)
  }

  private func endRound(_ report: DeliveryReport) {
    if lostCount > max(2, arrivedCount / 50) {
      surplus = max(0.4, surplus * 0.7)
    } else {
      surplus = min(1, surplus + 0.05)
    }
    if case .startup = phase, !report.rate.isLimited {
      if bandwidth.value >= 1.25 * gainedBandwidth {
        gainedBandwidth = bandwidth.value
        roundsWithoutGain = 0
      } else {
        roundsWithoutGain += 1
      }
      // Without a queue on the path, surplus packets get lost.
      if roundsWithoutGain == 3 || lostCount > arrivedCount / 4 { phase = .cruise }
    }
    roundEnd = report.deliveredCount
    round += 1
    (arrivedCount, lostCount) = (0, 0)
  }

  /// Begins and ends the pauses. Streams that share a link see its shortest time at the same moment, and so pause together.
  private func pause(_ report: DeliveryReport) {
    switch phase {
    case .startup: break
    case .cruise:
      if report.now >= minimumAt + Self.roundTripPeriod { phase = .pause(until: nil) }
    case .pause(until: nil):
      guard report.flyingCount <= Int(Self.minimumPacketCount) else { break }
      phase = .pause(until: report.now + Self.pauseMilliseconds)
      // The next sample takes its place, whatever it is.
      minimumRoundTrip = nil
    case .pause(let end?):
      if report.now >= end, minimumRoundTrip != nil {
        minimumAt = report.now
        phase = .cruise
      }
    }
  }
}

/// The highest value of the last rounds.
private struct MaximumOfRounds {
  private let roundCount: UInt64
  /// Falling values, each with the round that it is from.
  private var values: [(value: Double, round: UInt64)] = []

  init(roundCount: UInt64) { self.roundCount = roundCount }

  var value: Double { values.first?.value ?? 0 }

  mutating func add(_ value: Double, in round: UInt64) {
    while let last = values.last, last.value <= value { values.removeLast() }
    if values.last?.round != round { values.append((value, round)) }
    while values.count > 1, values[0].round + roundCount <= round { values.removeFirst() }
  }
}

/// How many more packets arrive at once than the rate explains: acknowledgements come for several together, and processes
/// do not always run.
private struct Lumps {
  private var most = MaximumOfRounds(roundCount: 10)
  private var start: UInt64 = 0
  private var count = 0.0

  mutating func add(packetCount: Int, at now: UInt64, bandwidth: Double, in round: UInt64) {
    if count <= bandwidth * Double(now - start) {
      count = 0
      start = now
    }
    count += Double(packetCount)
    most.add(max(0, count - bandwidth * Double(now - start)), in: round)
  }

  func packetCount(_ bandwidth: Double) -> Double { min(most.value, 50 * bandwidth) }
}
