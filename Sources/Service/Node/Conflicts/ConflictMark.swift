package import ByteCoding

package enum ConflictKind: String, CaseIterable, Sendable {
  /// Stored, and then refused or ignored.
  case refused
  /// Applied, and then overwritten by a write that had not seen it.
  case replaced
}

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

/// Where the writes of a conflict are in a ``SignedOrder``.
package struct ConflictMark: Hashable, Sendable {
  struct Write: Hashable {
    /// The place before its step, and its number there.
    let place: UInt64
    let number: Int
  }

  package let position: ConflictPosition
  let loser: Write
  let winner: Write?
  /// The number of the replaced record in the winner's step.
  let record: Int

  /// - Parameter writes: those of the step that has decided it.
  init(_ loser: Write, at writes: StepWrites, winner: Write? = nil, record: Int = 0) {
    (self.loser, self.winner, self.record) = (loser, winner, record)
    let step = writes.step
    position =
      winner == nil && loser.number < writes.ignoredCount
      ? .init(viewLength: step.before.viewLength, entryCount: step.after.lengths.values.reduce(0, &+))
      : .init(viewLength: step.after.viewLength)
  }

  package var kind: ConflictKind { winner == nil ? .refused : .replaced }
  /// The place before the step that has decided it.
  var place: UInt64 { (winner ?? loser).place }
  /// Sorts as lists do. The writes that have lost one record to one winner follow each other.
  var rank: (UInt64, Int, Int, UInt64, Int) { (place, winner?.number ?? -1, record, loser.place, loser.number) }
}

extension ConflictMark.Write {
  init(_ writes: StepWrites, _ number: Int) { self.init(place: writes.step.before.place, number: number) }
}

extension ConflictMark: CompactCodable {
  package func encode(into writer: inout Writer) {
    for number in [position.viewLength, position.entryCount, UInt64(record), winner == nil ? 0 : 1] {
      writer.uint(number)
    }
    for case let write? in [loser, winner] {
      for number in [write.place, UInt64(write.number)] { writer.uint(number) }
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    position = try ConflictPosition(viewLength: reader.uint(), entryCount: reader.uint())
    record = Int(clamping: try reader.uint())
    let hasWinner = try reader.uint() == 1
    loser = try Write(place: reader.uint(), number: Int(clamping: reader.uint()))
    winner = try hasWinner ? Write(place: reader.uint(), number: Int(clamping: reader.uint())) : nil
  }
}
