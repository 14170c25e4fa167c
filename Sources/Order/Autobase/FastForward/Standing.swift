/// What decides between two system cores.
struct Standing: Equatable {
  /// The blocks of its encryption core: one for each forced replacement of the indexers on the way there.
  var replacements: [[UInt8]]
  /// The signed length.
  var length: UInt64
  var signerCount: Int
  /// The signers that are up and use the core, and that the other core has not removed.
  var activeCount: Int

  var hasMajority: Bool { activeCount > signerCount / 2 }

  /// Between cores that have parted, the one with more replacements is greater; else the first difference decides.
  func isGreater(than other: Standing) -> Bool {
    guard replacements.count == other.replacements.count else { return replacements.count > other.replacements.count }
    return other.replacements.lexicographicallyPrecedes(replacements) { $0.lexicographicallyPrecedes($1) }
  }

  /// Whether a node on the other core should come here.
  func beats(_ other: Standing) -> Bool {
    guard replacements != other.replacements else { return length > other.length }
    // To lack a majority is not enough to lose: a short outage would undo what is signed.
    return isGreater(than: other) ? activeCount > 0 || !other.hasMajority : other.activeCount == 0 && hasMajority
  }
}
