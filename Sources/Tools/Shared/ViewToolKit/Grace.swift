import Dispatch

extension DispatchTime {
  /// Until when to wait for other peers after one has answered just now: they may know more. Where that one was far away,
  /// they may be, too, so they get as long again, and half a second.
  static func grace(forAnswersSince start: DispatchTime) -> DispatchTime {
    let now = DispatchTime.now()
    return now + .nanoseconds(Int(now.uptimeNanoseconds - start.uptimeNanoseconds)) + .milliseconds(500)
  }
}
