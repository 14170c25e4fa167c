import ByteCoding
import HypercoreCrypto
import NodeCore

/// What the caller of a write was told, as far as the ``WriteNote``s of the write's log show.
enum WriteStanding: Comparable {
  /// The caller did not wait for the final outcome, or waited in vain.
  case accepted
  /// The caller waited, but a later note may still say that the write was merely accepted.
  case awaited
  case answered
}

/// Reads the notes that follow a write in its log. A note counts before it is signed: no order changes what a caller was told.
final class WriteStandings {
  /// A part of one log whose notes were read.
  private struct Part {
    var first: UInt64
    var last: UInt64
    var firstUndecided: UInt64 = 0
    var accepted: [ClosedRange<UInt64>] = []

    mutating func take(_ note: WriteNote?) {
      firstUndecided = max(firstUndecided, note?.firstUndecided ?? 0)
      accepted += note?.accepted ?? []
    }
  }

  /// How far a part grows backwards. For an older write, reading its own part takes less time.
  private static let maximumGrowth: UInt64 = 1 << 16

  private let order: any SignedOrder
  private var parts: [Fixed32: Part] = [:]

  init(_ order: any SignedOrder) { self.order = order }

  func note(of entry: Checkout) throws -> WriteNote? { WriteNote(in: try order.message(entry)) }

  func standing(of entry: Checkout) throws -> WriteStanding {
    try note(of: entry)?.waits == true ? standing(ofAwaited: entry) : .accepted
  }

  /// - Parameter entry: one whose note says that its caller waits.
  func standing(ofAwaited entry: Checkout) throws -> WriteStanding {
    var part = try part(around: entry) ?? Part(first: entry.length, last: entry.length)
    defer { parts[entry.key] = part }
    if part.accepted.contains(where: { $0.contains(entry.length) }) { return .accepted }
    while part.firstUndecided <= entry.length {
      guard let message = try ifStored({ try order.message(Checkout(key: entry.key, length: part.last + 1)) }) else {
        return .awaited
      }
      let note = WriteNote(in: message)
      part.take(note)
      part.last += 1
      if note?.accepted.contains(where: { $0.contains(entry.length) }) == true { return .accepted }
    }
    return .answered
  }

  /// The last entry of a log whose note was read.
  func lastRead(of writer: Fixed32) -> UInt64? { parts[writer]?.last }

  private func part(around entry: Checkout) throws -> Part? {
    guard var part = parts.removeValue(forKey: entry.key), entry.length <= part.last,
      entry.length + Self.maximumGrowth >= part.first
    else { return nil }
    return try ifStored {
      while part.first > entry.length {
        part.take(try note(of: Checkout(key: entry.key, length: part.first)))
        part.first -= 1
      }
      return part
    }
  }
}
