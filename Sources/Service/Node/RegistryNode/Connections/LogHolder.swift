import ByteCoding

/// A connected peer that sends no cards, and replicates the log of a writer. The counts are those of one connection.
struct LogHolder {
  let server: Fixed32
  /// Whether the peer has at least as much of the log as this node.
  let hasAll: Bool
  /// How many blocks of the log the peer has sent to this node.
  let sentCount: UInt64
  /// How many blocks of the log the peer has fetched from this node.
  let fetchedCount: UInt64

  /// Whether the peer may be the log's writer. Readers open the log, too, but get their blocks from this node.
  var isSource: Bool { hasAll && fetchedCount == 0 }
}

extension [LogHolder] {
  /// The next value of ``ServerKeys/guess(for:)`` for the log's writer.
  ///
  /// - Parameter isRelied: whether the present guess is all that lets its peer in. Then only a sign that the peer is a
  ///   reader ends the guess, since another peer may relay a block while the writer is away.
  func guess(after present: Fixed32?, isRelied: Bool) -> Fixed32? {
    let best = filter(\.isSource).max { ($0.sentCount, $0.server) < ($1.sentCount, $1.server) }
    guard let present, !contains(where: { $0.server == present && $0.fetchedCount > 0 }) else { return best?.server }
    guard !isRelied, let best, best.sentCount > 0 else { return present }
    return best.server
  }
}
