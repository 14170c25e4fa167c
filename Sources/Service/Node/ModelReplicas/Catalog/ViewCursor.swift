import Hyperbee
import Hypercore
import IndexEncoder
import Registry

/// Reads the changes in a key range of the signed view incrementally. It keeps no snapshot open between steps.
struct ViewCursor {
  private let range: KeyRange
  /// The length up to which all changes were read.
  private(set) var length: UInt64
  /// The pass in progress: its target length, and the last key read.
  private var pass: (length: UInt64, key: [UInt8]?)?

  init(_ range: KeyRange, at length: UInt64 = 0) { (self.range, self.length) = (range, length) }

  /// Whether all that was read belongs to one state of the view.
  var isSettled: Bool { pass == nil }

  /// Whether the cursor needs a state of the view that a compaction has removed.
  func isBehind(_ cut: Cut) -> Bool { cut.lacks(stateAt: length) || cut.lacks(stateAt: pass?.length ?? 0) }

  /// Moves to `end` without reading, if the bee that applies operations knows that none of them has written a note. The range
  /// must consist of notes.
  mutating func passOverRecords(to end: UInt64, appliedBy bee: Hyperbee) {
    guard isSettled, end > length else { return }
    if !bee.at(end).mayHaveChanged(keysStartingWith: DatabaseView.notePrefix, since: length) { length = end }
  }

  /// - Parameter take: receives each changed key and its value, which is nil for a deleted key.
  /// - Returns: whether the cursor has reached `end`.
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
