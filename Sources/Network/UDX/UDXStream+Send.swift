extension UDXStream {
  /// The bytes of a stream or a message that fit into one datagram (docs/reference/formats/udx.md §6).
  static let payloadByteCount = 1152
  /// Most packets on their way and after them, so that the peer can keep them all.
  private static let packetCount = 8192
  /// After so many packets without a gap the peer is told at once.
  private static let acknowledgedCount = 32
  /// The time for which an acknowledgement may wait for other packets, or for data that carries it.
  static let acknowledgementDelay: UInt64 = 2
  /// Most ranges in a datagram, and in all that are sent at a time.
  private static let rangeCount = 50
  private static let toldRangeCount = 200

  func header(_ flags: UDXFlags, sequence: UInt32, for path: UDXPath) -> UDXHeader {
    toldWindow = window
    return UDXHeader(
      flags: flags, streamID: path.streamID, window: UInt32(clamping: toldWindow), sequence: sequence,
      acknowledgement: arrivals.expected)
  }

  /// Adds the datagrams that may leave now.
  func send(at now: UInt64) {
    guard !isClosed else { return }
    guard let path else { return updateDeadline(at: now) }
    sendPackets(at: now)
    askForWindow(on: path, at: now)
    if mustAcknowledge || unansweredCount >= Self.acknowledgedCount || acknowledgeAt.map({ $0 <= now }) ?? false {
      sendAcknowledgement(on: path)
    }
    noteOutputTaken()
    closeIfEnded()
    updateDeadline(at: now)
  }

  // MARK: Packets

  private func sendPackets(at now: UInt64) {
    pacer.fill(
      at: now, bytesPerMillisecond: control.bytesPerMillisecond, packetByteCount: Self.payloadByteCount)
    timer.isPaced = false
    if timer.mustProbe {
      timer.mustProbe = false
      if !sendNew(at: now), flight.flying.count > 0 { resend(flight.flying.last, at: now) }
    }
    while flight.flying.count < control.packetCount {
      guard flight.lost.count > 0 || canSendNew else {
        rate.limit(flyingCount: flight.flying.count)
        return
      }
      guard pacer.isOpen else {
        timer.isPaced = true
        return
      }
      guard agenda.datagrams.hasRoom else { return agenda.addReady(self) }
      if flight.lost.count > 0 { resend(flight.lost.first, at: now) } else if !sendNew(at: now) { return }
    }
  }

  /// The size of the next new packet; nil when there is none to be sent.
  private var nextByteCount: Int? {
    guard flight.count < Self.packetCount else { return nil }
    let unsent = unsentByteCount
    guard unsent > 0 else { return isEnding && endSequence == nil ? 0 : nil }
    let byteCount = min(unsent, Self.payloadByteCount)
    let room = remoteWindow.byteCount - Int(sentPosition - output.start)
    if room >= byteCount { return byteCount }
    // One packet may always be on its way, unless the window is closed.
    return flight.count == 0 && room > 0 ? room : nil
  }

  private var canSendNew: Bool { nextByteCount != nil }

  private func sendNew(at now: UInt64) -> Bool {
    guard let byteCount = nextByteCount, let path else { return false }
    let isEnd = isEnding && byteCount == unsentByteCount
    let isFirst = flight.count == 0
    if isFirst { timer.restart(at: now) }
    let sequence = flight.add(
      position: sentPosition, byteCount: byteCount, isEnd: isEnd, at: now,
      rate: rate.mark(at: now, isFirst: isFirst))
    sentPosition += UInt64(byteCount)
    if isEnd { endSequence = sequence }
    put(sequence, on: path, at: now)
    return true
  }

  private func resend(_ sequence: UInt32, at now: UInt64) {
    guard let path else { return }
    flight.resend(sequence, at: now, rate: rate.mark(at: now, isFirst: false))
    var target = path
    if let movedAt, let previousPath, sequence.distance(after: movedAt) < 0, flight[sequence].timeoutCount == 0 {
      target = previousPath
    }
    put(sequence, on: target, at: now)
  }

  private func put(_ sequence: UInt32, on path: UDXPath, at now: UInt64) {
    let packet = flight[sequence]
    var flags: UDXFlags = packet.byteCount > 0 ? .data : []
    if packet.isEnd { flags.insert(.end) }
    let header = header(flags, sequence: sequence, for: path)
    agenda.datagrams.append(header, payloadByteCount: Int(packet.byteCount), to: path) { target in
      output.copy(from: packet.position, to: target)
    }
    pacer.spend(Int(packet.byteCount))
    timer.lastSentAt = now
    // This packet says as much as an acknowledgement of its own, unless there are gaps.
    if arrivals.ranges.isEmpty { noteAcknowledged() }
  }

  // MARK: Acknowledgements

  /// Acknowledges all packets that are here. Ranges that do not fit into one datagram follow in others: otherwise the
  /// peer would learn of many packets at once, and take that for a fast network.
  private func sendAcknowledgement(on path: UDXPath) {
    var start = 0
    repeat {
      let ranges = arrivals.ranges[start...].prefix(Self.rangeCount)
      let header = header(ranges.isEmpty ? [] : .ranges, sequence: flight.next, for: path)
      agenda.datagrams.append(header, payloadByteCount: 8 * ranges.count, to: path) { target in
        for (index, range) in ranges.enumerated() {
          target.storeBytes(of: range.start.littleEndian, toByteOffset: 8 * index, as: UInt32.self)
          target.storeBytes(of: range.end.littleEndian, toByteOffset: 8 * index + 4, as: UInt32.self)
        }
      }
      start += Self.rangeCount
    } while start < min(arrivals.ranges.count, Self.toldRangeCount)
    noteAcknowledged()
  }

  private func noteAcknowledged() {
    unansweredCount = 0
    mustAcknowledge = false
    acknowledgeAt = nil
  }

  // MARK: A closed window

  /// Whether only the window of the peer keeps data here, and no acknowledgement is to come that might open it.
  private var isWindowClosed: Bool { remoteWindow.byteCount == 0 && flight.count == 0 && unsentByteCount > 0 }

  /// Asks the peer for its window now and then: the datagram that opened it may be lost.
  private func askForWindow(on path: UDXPath, at now: UInt64) {
    guard isWindowClosed else {
      remoteWindow.askAt = nil
      return
    }
    if let askAt = remoteWindow.askAt, now < askAt { return }
    let timeout = flight.roundTrip.timeout
    remoteWindow.askAt = now + (remoteWindow.askAt == nil ? timeout : 2 * timeout)
    remoteWindow.unansweredCount += 1
    agenda.datagrams.append(header(.heartbeat, sequence: flight.next, for: path), to: path)
  }
}
