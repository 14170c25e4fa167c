internal import ByteCoding

/// # Protomux
///
/// Many channels over one stream that keeps message boundaries. A value without I/O: whole frames in (``receive(_:)``),
/// events out (``nextEvent()``), and whole frames out (``drainFrames(_:)``). The muxer has no handshake of its own:
/// both ends share nothing but the frames.
///
/// ```
/// frame   := uint channel ‖ uint type ‖ payload            channel ≠ 0: message `type` on that channel
///          | 00 ‖ control
/// control := 00 ‖ batch
///          | 01 ‖ uint localId ‖ string protocol ‖ buffer id ‖ handshake (the rest)     OPEN
///          | 02 ‖ uint openerLocalId                                                    REJECT
///          | 03 ‖ uint localId                                                          CLOSE
/// batch   := uint channel ‖ { buffer body | 00 ‖ uint channel }*
/// ```
///
/// * Each sender numbers its channels itself, from 1; only REJECT carries the id that its receiver chose. New ids are
///   dense: the most recently freed one, otherwise one more than the highest. An OPEN whose id is in use or leaves a
///   gap ends the connection.
/// * A batch holds bodies `uint type ‖ payload` for a current channel; a zero length switches the channel. For channel
///   0 a body is a control frame without its leading 00. Batches do not nest. A frame holds at most
///   ``Limits/batchMessageCount`` bodies.
/// * An empty frame, unknown control types and messages for unknown channels are ignored.
/// * Channels pair by (protocol, id), in the order in which each side opened them. Both sides send OPEN; a side that
///   does not want a channel answers with REJECT. Messages may directly follow an OPEN. The receiver keeps them until
///   the channel is paired, and counts each as 512 bytes more than its length. Above ``Limits/waitingByteCount`` the
///   caller must stop reading (``isCongested``).
/// * No CLOSE answers a CLOSE. When a paired channel closes, its ids are free again. The id of a channel that closes
///   before it was paired stays reserved until the OPEN or REJECT that answers it arrives.
/// * While corked, everything goes into one batch, cut at ``Limits/batchByteCount``; the reference implementation cuts
///   at 8 MiB.
///
/// Unlike in the reference implementation, a CLOSE for an unpaired OPEN is not lost. The side that answers that OPEN
/// later receives the waiting messages and then the CLOSE, and the opener gets the answer that it needs to free its id.
///
/// Source: docs/reference/formats/wire.md §4.
public struct Protomux: Sendable {
  /// How much the peer may make this side store.
  public struct Limits: Sendable {
    /// The highest id that the peer may use, and so the number of its channels.
    public var channelCount = 65_536
    /// The bytes of messages for unpaired channels above which the caller must stop reading.
    public var waitingByteCount = 32_768
    /// The bytes of messages for unpaired channels above which the connection ends.
    public var maximumWaitingByteCount = 32 << 20
    /// The number of messages in one frame above which the connection ends. Each becomes an event, which takes more
    /// memory than a short message.
    public var batchMessageCount = 1 << 20
    /// The longest frame, in bytes, that the underlying stream can carry.
    public var frameByteCount = 0xff_ffff - 17

    /// The size in bytes at which a batch becomes a frame although the muxer is corked. The peer can use no part of a
    /// frame before all of it has arrived, and a short frame stays in the processor's cache while it is encrypted and
    /// decrypted.
    public var batchByteCount = 128 << 10

    /// The default limits.
    public init() {}
  }

  let limits: Limits
  var local: [LocalChannel?] = []
  var freeLocalIDs: [Int] = []
  var remote: [RemoteChannel] = []
  var pairs: [PairKey: Pair] = [:]
  var aliases: [PairKey: PairKey] = [:]
  var waitingByteCount = 0
  var generation: UInt32 = 0

  var events: [MuxEvent] = []
  var nextEventIndex = 0

  var corkCount = 0
  var frames = OutputBuffer()
  var frameRanges: [Range<Int>] = []
  var frameStart = 0
  var batchChannel: Int?
  /// Where the only body of the batch starts; nil when the batch has none or several.
  var onlyBodyStart: Int?

  /// Makes a muxer without channels.
  public init(limits: Limits = Limits()) { self.limits = limits }

  /// Whether messages for unpaired channels take so much memory that the caller must stop reading until it has opened
  /// or rejected the offered channels.
  public var isCongested: Bool { waitingByteCount > limits.waitingByteCount }

  /// Removes and returns the next event; nil when there is none.
  public mutating func nextEvent() -> MuxEvent? {
    guard nextEventIndex < events.count else {
      if nextEventIndex > 0 {
        events.removeAll(keepingCapacity: events.capacity <= 4096)
        nextEventIndex = 0
      }
      return nil
    }
    defer { nextEventIndex += 1 }
    return events[nextEventIndex]
  }

  /// Closes every channel because the stream ended.
  public mutating func endOfStream() {
    for channel in local.compactMap({ $0 }) where channel.state != .closed {
      events.append(.closed(channel.handle, isRemote: true))
    }
    local = []
    remote = []
    pairs = [:]
    aliases = [:]
    freeLocalIDs = []
    waitingByteCount = 0
  }
}
