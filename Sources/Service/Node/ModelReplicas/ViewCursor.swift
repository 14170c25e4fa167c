import Hyperbee
import Hypercore
import IndexEncoder

/// Reads what has changed in a range of the signed view, a little at a time. It holds nothing of the view in between.
struct ViewCursor {
  private let range: KeyRange
  /// The length up to which all changes were read.
  private(set) var length: UInt64
  /// While changes are being read: up to which length, and the last key.
  private var pass: (length: UInt64, key: [UInt8]?)?

  init(_ range: KeyRange, at length: UInt64 = 0) { (self.range, self.length) = (range, length) }

  /// Whether all that was read belongs to one state of the view.
  var isSettled: Bool { pass == nil }

  /// Whether it would need a state that a compaction has given up.
  func isBehind(_ cut: Cut) -> Bool { cut.lacks(stateAt: length) || cut.lacks(stateAt: pass?.length ?? 0) }

  /// - Parameter take: gets each key that has changed, and its value; nil for one that is gone.
  /// - Returns: whether it has reached the end of `signed`.
  mutating func advance(
    in signed: Hyperbee, to end: UInt64, work: inout Int, _ take: ([UInt8], [UInt8]?) throws -> Void
  ) throws -> Bool {
    guard let target = pass?.length ?? (end > length ? end : nil) else { return true }
    var rest = range
    if let key = pass?.key { (rest.gt, rest.gte) = (key, nil) }
    var changes = try signed.at(target).diff(signed.at(length), range: rest)
    while let change = try changes.next() {
      guard let key = change.left?.key ?? change.right?.key else { continue }
      try take(key, change.left.map { $0.value ?? [] })
      pass = (target, key)
      work -= 1 + (change.left?.value?.count ?? 0) >> 12
      if work <= 0 { return false }
    }
    (length, pass) = (target, nil)
    return target == end
  }
}
