package import ByteCoding
package import Database

package enum ConflictKind: String, CaseIterable, Sendable {
  /// Stored, and then refused or ignored.
  case refused
  /// Applied, and then overwritten by a write that had not seen it.
  case replaced
}

package enum ConflictState: String, Sendable {
  case open, repaired, dismissed
  /// Not open: all callers got the final outcome, or the write's own node had refused the write, too.
  case closed
}

/// Where the writes of a conflict are in a ``SignedOrder``, and what only a walk along that order can tell about them.
package struct ConflictMark: Hashable, Sendable {
  struct Write: Hashable, Comparable {
    /// The place before its step, and its number there.
    let place: UInt64
    let number: Int

    static func < (first: Self, second: Self) -> Bool { (first.place, first.number) < (second.place, second.number) }
  }

  /// Whether the lost write may come back. The numbers are stored.
  enum Verdict: UInt64 {
    case lost
    /// The write's own node had refused it, too, so the order has taken nothing from its caller.
    case refusedAtItsNode
    /// The state that the write's own node had seen cannot be computed.
    case unknownAtItsNode
  }

  package let id: ConflictID
  package let position: ConflictPosition
  let loser: Write
  let winner: Write?
  /// The number of the replaced record in the winner's step.
  let record: Int
  let verdict: Verdict
  /// The parts of the record that writes between the lost write and the winner had already overwritten.
  let superseded: [FieldPath]

  /// The mark of a refused or ignored write.
  init(refused number: Int, of writes: StepWrites, _ verdict: Verdict) {
    let step = writes.step
    let entryCount = step.after.lengths.values.reduce(0, &+)
    id = ConflictID(writes: writes.identity(of: number), names: writes.writes[number].names)
    position =
      number < writes.ignoredCount
      ? .init(viewLength: step.before.viewLength, entryCount: entryCount) : .init(viewLength: step.after.viewLength)
    loser = Write(writes, number)
    winner = nil
    record = 0
    self.verdict = verdict
    superseded = []
  }

  /// The mark of a write whose change of a record was overwritten in a later step.
  init(replaced number: Int, of earlier: StepWrites, by overwrite: Overwrite, of later: StepWrites, record: Int) {
    let (target, winning) = (later.records[record], overwrite.winner.number)
    id = ConflictID(
      writes: earlier.identity(of: number) + later.identity(of: winning) + target.target, names: [target.name])
    position = .init(viewLength: later.step.after.viewLength)
    loser = Write(earlier, number)
    winner = Write(later, winning)
    self.record = record
    verdict = .lost
    superseded = overwrite.supersededPaths
  }

  package var kind: ConflictKind { winner == nil ? .refused : .replaced }
  /// The write at which the order has decided the conflict, and the place before its step.
  var deciding: Write { winner ?? loser }
  var place: UInt64 { deciding.place }
  /// Sorts as lists do. The writes that have lost one record to one winner follow each other.
  var rank: (UInt64, Int, Int, UInt64, Int) { (place, winner?.number ?? -1, record, loser.place, loser.number) }

  func state(in view: DatabaseView, _ callers: ConflictCallers) throws -> ConflictState {
    guard verdict != .refusedAtItsNode else { return .closed }
    return switch try view.end(of: id) {
    case .repaired: .repaired
    case .dismissed: .dismissed
    case nil: callers.standing == .accepted ? .open : .closed
    }
  }
}

extension ConflictMark.Write {
  init(_ writes: StepWrites, _ number: Int) { self.init(place: writes.step.before.place, number: number) }
}

extension ConflictMark: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.value(id)
    for number in [position.viewLength, position.entryCount, UInt64(record), verdict.rawValue, winner == nil ? 0 : 1] {
      writer.uint(number)
    }
    for case let write? in [loser, winner] {
      for number in [write.place, UInt64(write.number)] { writer.uint(number) }
    }
    writer.uint(UInt64(superseded.count))
    for path in superseded {
      writer.uint(UInt64(path.count))
      for name in path { writer.string(name.text) }
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    id = try reader.value()
    position = try ConflictPosition(viewLength: reader.uint(), entryCount: reader.uint())
    record = Int(clamping: try reader.uint())
    // Release 0.6.0 has stored further numbers, for lost writes that got no repair.
    verdict = Verdict(rawValue: try reader.uint()) ?? .lost
    let hasWinner = try reader.uint() == 1
    loser = try Write(place: reader.uint(), number: Int(clamping: reader.uint()))
    winner = try hasWinner ? Write(place: reader.uint(), number: Int(clamping: reader.uint())) : nil
    var paths: [FieldPath] = []
    for _ in 0..<(try reader.count()) {
      var path = FieldPath()
      for _ in 0..<(try reader.count()) { path.append(ExactText(try reader.string())) }
      paths.append(path)
    }
    superseded = paths
  }
}
