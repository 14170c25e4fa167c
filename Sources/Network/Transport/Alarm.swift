internal import NIOCore

/// Wakes a state machine at its next deadline. Belongs to the event loop.
public final class Alarm: @unchecked Sendable {
  private let eventLoop: any EventLoop
  private let ring: (_ now: UInt64) -> Void
  private var scheduled: Scheduled<Void>?
  private var time = UInt64.max

  /// Makes an alarm that is not set.
  ///
  /// - Parameter ring: called on the event loop; has to set the alarm again.
  public init(on loop: TransportLoop, ring: @escaping (_ now: UInt64) -> Void) {
    eventLoop = loop.group.any()
    self.ring = ring
  }

  /// Rings at `deadline`, in milliseconds of ``TransportLoop/now``, or never when it is nil. Replaces the previous
  /// deadline.
  public func set(_ deadline: UInt64?) {
    let deadline = deadline ?? .max
    guard deadline != time else { return }
    scheduled?.cancel()
    scheduled = nil
    time = deadline
    guard deadline < .max else { return }
    let uptime = NIODeadline.uptimeNanoseconds(min(deadline, UInt64.max / 2_000_000) * 1_000_000)
    scheduled = eventLoop.assumeIsolated().scheduleTask(deadline: uptime) { [self] in
      // The event loop also runs tasks that were cancelled after it had taken them from its queue.
      guard time == deadline else { return }
      scheduled = nil
      time = .max
      ring(milliseconds())
    }
  }
}

extension TransportLoop {
  /// Milliseconds on the monotonic clock that deadlines use.
  public var now: UInt64 { milliseconds() }
}
