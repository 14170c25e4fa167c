package import Definitions
import Synchronization

extension Stamp {
  /// The time and the counter of the last id.
  private static let last = Mutex((time: UInt64(0), count: UInt64(0)))
  private static let digits = Array("0123456789abcdefghjkmnpqrstvwxyz".utf8)

  /// Makes a stamp whose ids have 24 characters: the time, and a counter with a random start. The ids of one process
  /// therefore sort in order of creation.
  package init(at milliseconds: UInt64) {
    self.init(time: Int64(clamping: milliseconds)) {
      let (time, count) = Self.last.withLock { last in
        last = milliseconds > last.time ? (milliseconds, .random(in: 0..<1 << 63)) : (last.time, last.count + 1)
        return last
      }
      func text(_ number: UInt64, _ width: UInt64) -> [UInt8] {
        (0..<width).reversed().map { Self.digits[Int(number >> (5 * $0) & 31)] }
      }
      return String(decoding: text(time, 10) + text(count, 14), as: UTF8.self)
    }
  }
}
