/// Where the order has decided a conflict: the length of the view after that step, which is the same at all nodes.
package struct ConflictPosition: Comparable, Hashable, Sendable, CustomStringConvertible {
  package let viewLength: UInt64
  /// An ignored write leaves the view as it is, so it also has the number of log entries in the order. Otherwise 0.
  var entryCount: UInt64 = 0

  package static func < (a: Self, b: Self) -> Bool { (a.viewLength, a.entryCount) < (b.viewLength, b.entryCount) }
  package var description: String { "\(viewLength)" + (entryCount > 0 ? "+\(entryCount)" : "") }
}

extension ConflictPosition {
  /// Also reads the positions of the change feed, which begin with a length of the view.
  package init?(_ text: String) {
    // In a URL, a plus sign becomes a space.
    let parts = text.prefix { $0 != "-" }.split { $0 == "+" || $0.isWhitespace }
    guard case let numbers = parts.compactMap({ UInt64($0) }), numbers.count == parts.count,
      (1...2).contains(parts.count)
    else { return nil }
    self.init(viewLength: numbers[0], entryCount: numbers.dropFirst().first ?? 0)
  }
}
