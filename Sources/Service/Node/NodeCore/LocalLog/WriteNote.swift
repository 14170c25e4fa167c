package import AutobaseOrder
package import ByteCoding

/// What a node says about the callers of its writes, in the trailer of a log entry (docs/internals/adr/0069). Members ignore the
/// note when they apply the entry. A node that is the only member writes none, since its writes meet no others.
///
/// ```
/// flags uint {1: waits, 2: firstUndecided, 4: accepted}
/// [firstUndecided uint] [accepted array(uint first, uint last)]
/// ```
///
/// A later release may add fields under further flags. A log entry is named by the length of the log up to that entry.
package struct WriteNote: Equatable, Sendable {
  /// Whether the caller of this write waits for the final outcome, and the node believes that a majority is up.
  package var waits = false
  /// No later note lists an entry before this one as ``accepted``; nil if the note makes no such promise.
  package var firstUndecided: UInt64?
  /// The earlier writes that said ``waits``, but whose callers did not get the final outcome.
  package var accepted: [ClosedRange<UInt64>] = []

  package init(waits: Bool = false, firstUndecided: UInt64? = nil, accepted: [ClosedRange<UInt64>] = []) {
    (self.waits, self.firstUndecided, self.accepted) = (waits, firstUndecided, accepted)
  }

  /// Nil for an entry of a JavaScript node, or of a release before 0.7.0.
  package init?(in message: OplogMessage) {
    guard !message.trailer.isEmpty, let note = try? Self(decoding: message.trailer) else { return nil }
    self = note
  }
}

extension WriteNote: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint((waits ? 1 : 0) | (firstUndecided == nil ? 0 : 2) | (accepted.isEmpty ? 0 : 4))
    if let firstUndecided { writer.uint(firstUndecided) }
    guard !accepted.isEmpty else { return }
    writer.uint(UInt64(accepted.count))
    for range in accepted {
      writer.uint(range.lowerBound)
      writer.uint(range.upperBound)
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    self.init(waits: flags & 1 != 0, firstUndecided: flags & 2 == 0 ? nil : try reader.uint())
    for _ in 0..<(flags & 4 == 0 ? 0 : try reader.count(minimumSize: 2)) {
      let (first, last) = try (reader.uint(), reader.uint())
      guard first <= last else { throw .invalid("A range of accepted writes ends before it begins") }
      accepted.append(first...last)
    }
  }
}
