import Glibc

/// How long a call without options waits for a majority before it settles for less, in milliseconds.
package enum Patience {
  /// For a majority's confirmation. A node with slow links waits longer.
  package static let confirmation = 1_000 * factor
  /// For the signatures of a write, while nothing else gets signed either.
  package static let signature = 3_000 * factor

  /// The tests wait longer, so that a busy machine does not pass for a lost majority.
  private static let factor = UInt64(getenv("HYPERTOOLS_TEST_PATIENCE").flatMap { UInt8(String(cString: $0)) } ?? 1)
}
