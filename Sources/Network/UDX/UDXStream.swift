public import ByteCoding

/// One stream of an endpoint, which makes it: see ``UDXEndpoint``.
public final class UDXStream {
  /// The number by which this node knows the stream. The peer writes it into its datagrams.
  public let id: UInt32
  /// Where datagrams go; nil until the stream is connected.
  public internal(set) var path: UDXPath?
  /// Decides about datagrams that do not come from the stream's path; before the stream is connected, about all of
  /// them. While a move is under way, the path before it counts as well.
  ///
  /// The function may connect, move or destroy the stream. By default it refuses all of them.
  public var admits: (_ address: SocketAddress<IPv4Address>, _ socket: UDXSocket) -> Bool = { _, _ in false }

  /// The bytes that each stream may keep for its reader whatever others keep.
  public static let reservedByteCount = 64 << 10

  let agenda: Agenda
  var isReady = false
  var timedIndex: Int?
  var deadline: UInt64?
  /// Whether the peer can no longer reach the stream.
  public internal(set) var isClosed = false
  var isDestroyed = false

  /// Where the datagrams for this stream are passed on to.
  var relayTarget: UDXStream?
  private var isRelayTarget = false

  // What arrives.
  private let firstRemoteSequence: UInt32
  var arrivals: Arrivals
  var input = OutputBuffer()
  var countedInput = 0
  private var isReadableAnnounced = false
  private var isEndAnnounced = false
  /// The number of the packet that ends the peer's direction.
  var remoteEnd: UInt32?
  /// When data arrived for the stream although it is not connected.
  var earlySince: UInt64?

  // Packets that arrived since the last acknowledgement.
  var unansweredCount = 0
  var mustAcknowledge = false
  var acknowledgeAt: UInt64?
  /// The window in the last datagram to the peer.
  var toldWindow: Int

  // What is sent.
  var output = ByteRing()
  /// The position in the stream of the first byte that was never sent.
  var sentPosition: UInt64 = 0
  private var isOutputHigh = false
  var isEnding = false
  /// The number of the packet that ends this side's direction, once it was sent.
  var endSequence: UInt32?
  var flight: Flight
  var rate = DeliveryRate()
  var pacer = Pacer()
  let control: any CongestionControl = BandwidthControl()
  var recovery = Recovery()
  var timer = RetransmissionTimer()
  var remoteWindow: RemoteWindow

  // Moving to another path.
  var previousPath: UDXPath?
  /// Packets before this one go to the previous path.
  var movedAt: UInt32?

  init(id: UInt32, firstSequence: UInt32, firstRemoteSequence: UInt32, agenda: Agenda) {
    self.id = id
    self.agenda = agenda
    self.firstRemoteSequence = firstRemoteSequence
    arrivals = Arrivals(expected: firstRemoteSequence)
    flight = Flight(firstSequence: firstSequence)
    remoteWindow = RemoteWindow(sequence: firstRemoteSequence, acknowledgement: firstSequence)
    toldWindow = agenda.settings.windowByteCount
  }

  // MARK: Paths

  /// Begins to send. Data that arrived before is acknowledged and can be read.
  public func connect(to path: UDXPath) {
    precondition(self.path == nil, "a stream is connected once; then it moves")
    guard !isClosed else { return }
    self.path = path
    earlySince = nil
    if unansweredCount > 0 { mustAcknowledge = true }
    announceInput()
    agenda.addReady(self)
  }

  /// Sends to another path from here on. Packets that are on their way are repeated on the old path, and on the new one
  /// when the old one does not answer. The peer is not told: it must expect the stream there (``admits``).
  public func move(to path: UDXPath) {
    guard let old = self.path else { return connect(to: path) }
    guard !isClosed else { return }
    self.path = path
    previousPath = old
    movedAt = flight.next
    finishMove()
  }

  /// Whether a datagram from there is one of the stream.
  func accepts(from address: SocketAddress<IPv4Address>, on socket: UDXSocket) -> Bool {
    if let path, path.address == address, path.socket == socket {
      if movedAt == nil { previousPath = nil }
      return true
    }
    if let previousPath, previousPath.address == address, previousPath.socket == socket { return true }
    return admits(address, socket) && !isClosed
  }

  func finishMove() {
    guard let movedAt, flight.oldest.distance(after: movedAt) >= 0 else { return }
    self.movedAt = nil
    agenda.add(.moved(self))
  }

  /// Passes all datagrams for this stream on to the peer of another one, which must belong to the same endpoint. Neither
  /// side's packets are read or answered here. The stream closes with the datagram by which its peer destroys it, and with
  /// it those that relay to it.
  public func relay(to target: UDXStream) {
    guard !isClosed, !target.isClosed else { return }
    relayTarget = target
    target.isRelayTarget = true
  }

  // MARK: Reading

  /// The bytes that ``read(_:)`` would take.
  public var unreadByteCount: Int { input.count }

  /// Takes all bytes that arrived. `body` gets them in one piece, unless there are none.
  public func read(_ body: (RawSpan) throws -> Void) rethrows {
    guard path != nil, !input.isEmpty else { return }
    isReadableAnnounced = false
    // More may arrive while `body` runs.
    var taken = OutputBuffer()
    swap(&taken, &input)
    countInput()
    defer {
      taken.removeAll()
      if input.isEmpty { input = taken }
      announceInput()
      // The peer waits for this when it has filled the window.
      if window - toldWindow >= agenda.settings.windowByteCount / 4, !isClosed {
        mustAcknowledge = true
        agenda.addReady(self)
      }
    }
    try taken.withUnsafeBytes { try body($0.bytes) }
  }

  /// Takes all bytes that arrived.
  public func read() -> [UInt8] {
    var bytes: [UInt8] = []
    read { bytes = $0.array }
    return bytes
  }

  /// The most bytes that may wait for the reader.
  var inputCapacity: Int {
    let shared = agenda.settings.maximumInputByteCount - agenda.inputByteCount + countedInput
    return min(agenda.settings.windowByteCount, max(shared, Self.reservedByteCount))
  }

  /// The bytes that the peer may send.
  var window: Int { max(0, inputCapacity - input.count) }

  /// Tells the endpoint how much is kept here.
  func countInput() {
    let count = input.count + arrivals.byteCount
    agenda.inputByteCount += count - countedInput
    countedInput = count
  }

  /// Whether everything has arrived that the peer will ever send.
  package var hasRemoteEnded: Bool { remoteEnd.map { arrivals.expected.distance(after: $0) > 0 } ?? false }

  /// Announces what can be read, and the end once everything was read.
  func announceInput() {
    guard path != nil else { return }
    if !input.isEmpty {
      guard !isReadableAnnounced else { return }
      isReadableAnnounced = true
      agenda.add(.readable(self))
    } else if hasRemoteEnded, !isEndAnnounced {
      isEndAnnounced = true
      agenda.add(.ended(self))
      if isClosed { agenda.add(.closed(self, nil)) }
    }
  }

  /// Forgets early data of a stream that was not connected in time. The peer still has it.
  func dropEarlyData() {
    earlySince = nil
    arrivals = Arrivals(expected: firstRemoteSequence)
    input.removeAll()
    countInput()
    remoteEnd = nil
    unansweredCount = 0
    mustAcknowledge = false
    acknowledgeAt = nil
  }

  // MARK: Writing

  /// The bytes that were written and never sent.
  public var unsentByteCount: Int { Int(output.end - sentPosition) }
  /// The bytes that were written and that the peer has not acknowledged. They are in memory.
  public var unacknowledgedByteCount: Int { output.count }
  /// The positions of these bytes in the stream.
  package var outputPositions: Range<UInt64> { output.start..<output.end }

  /// The smoothed time of an answer, in milliseconds; nil before the first one.
  public var roundTripMilliseconds: UInt64? { flight.roundTrip.milliseconds }

  /// Sends bytes. They leave at the next ``UDXEndpoint/send(at:_:)``, or when the peer can take them.
  public func write(_ bytes: UnsafeRawBufferPointer) {
    guard !isEnding, !isClosed, !bytes.isEmpty else { return }
    output.append(bytes)
    if unsentByteCount > agenda.settings.lowWatermarkByteCount { isOutputHigh = true }
    if path != nil { agenda.addReady(self) }
  }

  /// Sends bytes.
  public func write(_ bytes: [UInt8]) { bytes.withUnsafeBytes { write($0) } }

  /// Ends this side's direction after everything that was written.
  public func end() {
    guard !isEnding, !isClosed else { return }
    isEnding = true
    if path != nil { agenda.addReady(self) }
  }

  /// Sends a message without order, which may get lost.
  ///
  /// - Returns: false when it is too long for a datagram, or cannot be sent now.
  public func sendMessage(_ bytes: [UInt8]) -> Bool {
    guard let path, !isClosed, bytes.count <= Self.payloadByteCount, agenda.datagrams.hasRoomForOther else {
      return false
    }
    let header = header(.message, sequence: flight.next, for: path)
    agenda.datagrams.append(header, payloadByteCount: bytes.count, to: path) { $0.copyBytes(from: bytes) }
    return true
  }

  func noteOutputTaken() {
    guard isOutputHigh, unsentByteCount <= agenda.settings.lowWatermarkByteCount else { return }
    isOutputHigh = false
    agenda.add(.outputTaken(self))
  }

  // MARK: Closing

  /// Forgets the stream at once and tells the peer. No event follows.
  public func destroy() {
    isDestroyed = true
    guard !isClosed else { return }
    if let path, relayTarget == nil {
      agenda.datagrams.append(header(.destroy, sequence: flight.next, for: path), to: path)
    }
    close()
  }

  func fail(_ error: UDXError) {
    guard !isClosed else { return }
    close()
    agenda.add(.closed(self, error))
  }

  /// Closes the stream because the peer does not answer. If only this side's end is unanswered after that of the peer, the
  /// peer has closed the stream, and its last acknowledgement was lost.
  func giveUp() {
    guard hasRemoteEnded, flight.count == 1, flight.oldest == endSequence, flight[flight.oldest].byteCount == 0 else {
      return fail(.timedOut)
    }
    close()
    if isEndAnnounced { agenda.add(.closed(self, nil)) }
  }

  /// Closes the stream when both sides have ended it and know it.
  func closeIfEnded() {
    guard !isClosed, let endSequence, flight.oldest.distance(after: endSequence) > 0, hasRemoteEnded, !mustAcknowledge,
      unansweredCount == 0
    else { return }
    close()
    if isEndAnnounced { agenda.add(.closed(self, nil)) }
  }

  private func close() {
    isClosed = true
    agenda.streams[id] = nil
    deadline = nil
    agenda.setDeadline(nil, of: self)
    arrivals = Arrivals(expected: arrivals.expected)
    output = ByteRing()
    sentPosition = 0
    countInput()
    relayTarget = nil
    guard isRelayTarget else { return }
    for stream in agenda.streams.values where stream.relayTarget === self { stream.fail(.reset) }
  }
}
