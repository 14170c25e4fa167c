internal import ByteCoding

extension UDXStream {
  /// How much data may arrive in order beyond the window: some peers send a packet for each write although the window
  /// is 0.
  static let slackByteCount = 64 << 10

  /// Handles a datagram (docs/reference/formats/udx.md §4).
  func receive(_ header: UDXHeader, _ payload: UnsafeRawBufferPointer, at now: UInt64) {
    remoteWindow.unansweredCount = 0
    if header.flags.contains(.heartbeat) {
      mustAcknowledge = true
      return agenda.addReady(self)
    }
    let offset = Int(header.dataOffset)
    guard offset <= payload.count else { return }
    let body = UnsafeRawBufferPointer(rebasing: payload[offset...])
    let isNumbered = !header.flags.isDisjoint(with: [.data, .end])
    let hadGap = !arrivals.ranges.isEmpty
    let distance = header.sequence.distance(after: arrivals.expected)
    if distance >= 0 {
      if isNumbered { take(header, body, distance: distance, at: now) }
      if header.flags.contains(.destroy) { return fail(.reset) }
    }
    if header.flags.contains(.message) { agenda.addMessage(body, of: self) }
    guard header.acknowledgement.distance(after: flight.next) <= 0 else { return }
    if isNumbered {
      unansweredCount += 1
      // In order and without a gap, the peer can wait a little.
      if hadGap || !arrivals.ranges.isEmpty || distance < 0 || header.flags.contains(.end) || isFull {
        mustAcknowledge = true
      } else if acknowledgeAt == nil {
        acknowledgeAt = now + Self.acknowledgementDelay
      }
    }
    // The ranges are all of the payload when the offset does not say where they end.
    let ranges = offset > 0 && offset < payload.count ? UnsafeRawBufferPointer(rebasing: payload[..<offset]) : payload
    acknowledge(header, header.flags.contains(.ranges) ? ranges : nil, at: now)
    closeIfEnded()
    if !isClosed { agenda.addReady(self) }
  }

  /// Passes a datagram on to the peer of another stream (docs/reference/formats/udx.md §10).
  func relay(_ header: UDXHeader, _ payload: UnsafeRawBufferPointer, to target: UDXStream) {
    if let path = target.path, agenda.datagrams.hasRoomForOther {
      var header = header
      header.streamID = path.streamID
      agenda.datagrams.append(header, payloadByteCount: payload.count, to: path) { $0.copyMemory(from: payload) }
    }
    if header.flags.contains(.destroy) { fail(.reset) }
  }

  /// Whether the last packets may have been dropped for want of room.
  private var isFull: Bool { window == 0 }

  /// Keeps a packet that was not here yet, if there is room.
  private func take(_ header: UDXHeader, _ body: UnsafeRawBufferPointer, distance: Int, at now: UInt64) {
    if let remoteEnd, header.sequence.distance(after: remoteEnd) > 0 { return }
    if path == nil, earlySince == nil { earlySince = now }
    if distance == 0 {
      guard input.count + body.count <= inputCapacity + Self.slackByteCount else { return }
      arrivals.advance()
      if header.flags.contains(.data) { input.append(body) }
    } else {
      let byteCount = body.count + Arrivals.packetOverhead
      guard distance < Arrivals.maximumDistance, byteCount + arrivals.byteCount <= window,
        !arrivals.contains(header.sequence)
      else { return }
      arrivals.insert(header.sequence, header.flags.contains(.data) ? Array(body) : [])
    }
    if header.flags.contains(.end) { remoteEnd = header.sequence }
    while !hasRemoteEnded, let bytes = arrivals.next() { input.append(bytes) }
    countInput()
    announceInput()
  }

  /// Takes what the peer says about this side's packets.
  private func acknowledge(_ header: UDXHeader, _ ranges: UnsafeRawBufferPointer?, at now: UInt64) {
    var delivery = Flight.Delivery()
    let isNew = header.acknowledgement.distance(after: flight.oldest) >= 0
    flight.acknowledge(before: header.acknowledgement, &delivery, at: now)
    if let ranges {
      var reader = Reader(ranges.bytes)
      while let range = try? UDXRange(from: &reader) { flight.acknowledge(range, &delivery, at: now) }
    }
    if isNew { remoteWindow.update(header) }
    guard let newest = delivery.newest else { return }
    output.remove(before: flight.acknowledgedPosition)
    if let roundTrip = delivery.roundTrip {
      flight.addRoundTrip(roundTrip, at: now)
      timer.hasProbed = false
    }
    timer.restart(at: now)
    recovery.finish(at: flight.oldest)
    findLosses(at: now)
    let sample = rate.add(packetCount: delivery.packetCount, newest: newest, at: now)
    control.delivered(
      DeliveryReport(
        now: now, packetCount: delivery.packetCount, flyingCount: flight.flying.count,
        deliveredBefore: newest.rate.deliveredCount, deliveredCount: rate.deliveredCount, rate: sample,
        roundTrip: delivery.roundTrip))
    finishMove()
  }

  func findLosses(at now: UInt64) {
    let count = flight.findLosses(at: now, isOpen: recovery.end == nil)
    guard count > 0 else { return }
    recovery.begin(until: flight.next)
    control.lost(packetCount: count)
  }
}
