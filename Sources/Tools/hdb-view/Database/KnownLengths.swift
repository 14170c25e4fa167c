import CompactEncoding
import Hypercore

/// The lengths of the view whose changes were printed, with their tree hashes. When the view changes, they show how
/// much of the output is still valid.
struct KnownLengths {
  private static let limit = 1024

  private var known: [(length: UInt64, hash: Fixed32)] = []

  /// Changes after the length `start` will be printed.
  init(_ state: ViewState, from start: UInt64) throws {
    for length in Set([min(start, state.signedLength), start]).sorted() {
      known.append((length, try state.treeHash(at: length)))
    }
  }

  /// Adds a new state of the view.
  ///
  /// - Returns: where the changes to print begin, and whether changes that were already printed are no longer valid.
  mutating func take(_ state: ViewState) throws -> (start: UInt64, isTruncation: Bool) {
    let told = known.last?.length ?? 0
    // A copy of `hdb-view apply` lacks the hashes within what it has skipped.
    if told > 1, told < state.cut.start { throw state.givenUp(told) }
    while let last = known.last, last.length > 0 {
      if last.length <= state.length, try state.treeHash(at: last.length) == last.hash { break }
      known.removeLast()
    }
    let start = known.last?.length ?? 0
    if state.length > start {
      // Signed blocks never change, so one signed length is enough.
      if let signed = known.lastIndex(where: { $0.length <= state.signedLength }) { known.removeFirst(signed) }
      if known.count == KnownLengths.limit { known.remove(at: 1) }
      known.append((state.length, try state.treeHash(at: state.length)))
    }
    return (start, start < told)
  }
}
