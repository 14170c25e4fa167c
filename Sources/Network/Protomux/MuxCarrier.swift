/// The connection under a muxer: a socket, a pipe, or a simulated wire.
///
/// Protocols send on ``mux`` and then call ``setNeedsFlush()``; the carrier takes the frames when it can.
public protocol MuxCarrier: AnyObject {
  /// The muxer of the connection.
  var mux: Protomux { get set }
  /// Schedules the writing of everything that was sent on the muxer: at the end of the read that is being handled, or
  /// soon.
  func setNeedsFlush()
  /// Whether a protocol may send more. A protocol with much to send stops while this is false, and is told when it is
  /// true again.
  var isWritable: Bool { get }
}

extension MuxCarrier {
  /// True: such a carrier takes everything.
  public var isWritable: Bool { true }
}
