import ByteCoding

/// The rule for replaced writes (docs/reference/conflicts.md). It takes the earlier writes to a record, the newest first,
/// until nothing is left of what one write has overwritten.
struct Overwrite {
  let winner: RecordEffect
  private let paths: [FieldPath]
  /// What later writes had replaced before the winner came.
  private var replaced: Set<FieldPath> = []

  init(by winner: RecordEffect) { (self.winner, paths) = (winner, winner.overwritten) }

  /// In an order that is equal at all nodes.
  var supersededPaths: [FieldPath] { replaced.sorted { $0.map(\.text).lexicographicallyPrecedes($1.map(\.text)) } }

  var isExplained: Bool { paths.allSatisfy(replaced.covers) }

  /// Takes the next earlier write, and returns whether it has lost its effect to the winner.
  ///
  /// - Parameter wasSeen: whether the winner had seen it.
  mutating func replaces(_ earlier: RecordEffect, wasSeen: Bool) -> Bool {
    guard !wasSeen else {
      replaced.formUnion(earlier.assigned)
      return false
    }
    guard !earlier.changed.isEmpty else { return false }
    // Against a patch, a put stands only for the fields that it has changed.
    let own = earlier.isWhole && winner.isWhole ? [[]] : earlier.changed
    defer { replaced.formUnion(RecordEffect.overlap(own, earlier.assigned)) }
    return !earlier.write.isUpkeep && !RecordEffect.overlap(own, paths).allSatisfy(replaced.covers)
  }
}
