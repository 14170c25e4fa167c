public import ByteCoding

extension Protomux {
  /// Sends message `type` with `payload` on a channel.
  ///
  /// - Throws: `channelClosed`, or `messageTooLong` when the message does not fit into a frame.
  public mutating func send(_ payload: [UInt8], type: UInt64, on channel: MuxChannel) throws(ProtomuxError) {
    try send(type: type, byteCount: payload.count, on: channel) { $0.raw(payload) }
  }

  /// Sends message `type`. `encode` writes its payload, exactly `byteCount` bytes, in place.
  ///
  /// - Throws: `channelClosed`, or `messageTooLong` when the message does not fit into a frame.
  public mutating func send(
    type: UInt64, byteCount: Int, on channel: MuxChannel, encode: (inout Writer) -> Void
  ) throws(ProtomuxError) {
    guard known(channel) != nil else { throw .channelClosed }
    let count = uintSize(type) + byteCount
    try checkMessage(count)
    append(to: channel.localID, byteCount: count) { writer in
      writer.uint(type)
      encode(&writer)
    }
  }

  /// Sends message `type`. `encode` writes its payload; it runs twice, the first time to find its size.
  ///
  /// - Throws: `channelClosed`, or `messageTooLong` when the message does not fit into a frame.
  public mutating func send(
    type: UInt64, on channel: MuxChannel, encode: (inout Writer) -> Void
  ) throws(ProtomuxError) {
    try send(type: type, byteCount: Writer.count(encode), on: channel, encode: encode)
  }

  /// Collects everything sent from here on into one batch. Calls nest: each needs its own ``uncork()``.
  public mutating func cork() { corkCount += 1 }

  /// Ends a ``cork()``. The last call ends the batch, which becomes a frame.
  ///
  /// - Parameter unwrapsSingle: whether to send a batch with a single body as a plain frame.
  public mutating func uncork(unwrapsSingle: Bool = false) {
    precondition(corkCount > 0, "uncork follows cork")
    corkCount -= 1
    if corkCount == 0 { endBatch(unwrapsSingle: unwrapsSingle) }
  }

  /// Passes every finished frame to `body`, in order and without a copy, and removes it.
  public mutating func drainFrames<E: Error>(_ body: (UnsafeRawBufferPointer) throws(E) -> Void) throws(E) {
    guard !frameRanges.isEmpty else { return }
    precondition(batchChannel == nil, "frames are taken while the muxer is not corked")
    defer {
      frames.removeAll()
      frameRanges.removeAll(keepingCapacity: true)
      frameStart = 0
    }
    try frames.withUnsafeBytes { bytes throws(E) in
      for range in frameRanges { try body(UnsafeRawBufferPointer(rebasing: bytes[range])) }
    }
  }

  /// Returns every finished frame, in order, and removes it.
  public mutating func takeFrames() -> [[UInt8]] {
    var taken: [[UInt8]] = []
    drainFrames { taken.append(Array($0)) }
    return taken
  }

  /// Bytes that wait to be sent.
  public var queuedByteCount: Int { frames.count }

  mutating func sendOpen(_ localID: Int, _ key: PairKey, _ handshake: [UInt8]) {
    let write = { (writer: inout Writer) in
      writer.uint(1)
      Self.writeOpen(localID, key, handshake, into: &writer)
    }
    append(to: 0, byteCount: Writer.count(write), write)
  }

  static func writeOpen(_ localID: Int, _ key: PairKey, _ handshake: [UInt8], into writer: inout Writer) {
    writer.uint(UInt64(localID))
    writer.string(key.protocolName)
    writer.buffer(key.identifier)
    writer.raw(handshake)
  }

  mutating func sendControl(_ type: UInt64, _ identifier: Int) {
    append(to: 0, byteCount: 1 + uintSize(UInt64(identifier))) { writer in
      writer.uint(type)
      writer.uint(UInt64(identifier))
    }
  }

  /// Throws for a body that does not fit into a frame, whether alone or in a batch.
  func checkMessage(_ byteCount: Int) throws(ProtomuxError) {
    let limit = limits.frameByteCount - Self.batchOverhead
    guard byteCount <= limit else { throw .messageTooLong(limit: limit, found: byteCount) }
  }

  /// The most bytes that a batch adds to its first body: two zeros, the channel, the length.
  private static var batchOverhead: Int { 2 + 9 + 9 }

  /// Appends a body: to the batch while corked, otherwise as a frame of its own.
  private mutating func append(to channel: Int, byteCount: Int, _ encode: (inout Writer) -> Void) {
    let identifier = UInt64(channel)
    guard corkCount > 0 else {
      frames.append(byteCount: uintSize(identifier) + byteCount) { writer in
        writer.uint(identifier)
        encode(&writer)
      }
      endFrame()
      return
    }
    let added = Self.batchOverhead + byteCount
    if batchChannel != nil, frames.count - frameStart + added > limits.frameByteCount { endBatch() }
    let isFirst = batchChannel == nil
    let switches = batchChannel != channel
    let head = switches ? (isFirst ? 2 : 1) + uintSize(identifier) : 0
    frames.append(byteCount: head + uintSize(UInt64(byteCount)) + byteCount) { writer in
      if switches {
        if isFirst { writer.uint(0) }
        writer.uint(0)
        writer.uint(identifier)
      }
      writer.uint(UInt64(byteCount))
      encode(&writer)
    }
    batchChannel = channel
    onlyBodyStart = isFirst ? frames.count - byteCount : nil
    if frames.count - frameStart >= limits.batchByteCount { endBatch() }
  }

  private mutating func endBatch(unwrapsSingle: Bool = false) {
    guard let channel = batchChannel else { return }
    batchChannel = nil
    if unwrapsSingle, let start = onlyBodyStart {
      // The channel goes directly before the body, over the longer header of a batch.
      let identifier = UInt64(channel)
      frameStart = start - uintSize(identifier)
      frames.overwrite(at: frameStart, byteCount: uintSize(identifier)) { $0.uint(identifier) }
    }
    endFrame()
  }

  private mutating func endFrame() {
    frameRanges.append(frameStart..<frames.count)
    frameStart = frames.count
  }
}
