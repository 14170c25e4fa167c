package import Hypercore

extension Hyperbee {
  /// Whether a log holds a bee, even if the log lacks its header.
  ///
  /// A peer that fetches only the blocks that it reads never gets block 0, since no read of the tree needs the header.
  /// In such a log, the form of the newest block decides.
  ///
  /// - Parameter avoidsHeader: whether the newest block decides in any case. Use it for a log whose reads wait for such a peer.
  /// - Throws: errors of the log when neither block can be read.
  package static func holdsTree(_ log: any ReadableLog, avoidsHeader: Bool = false) throws -> Bool {
    guard log.length > 1 else { return try isHyperbee(log) }
    do {
      return try avoidsHeader ? endsWithTreeBlock(log) : isHyperbee(log)
    } catch LogError.blockNotAvailable {
      return try avoidsHeader ? isHyperbee(log) : endsWithTreeBlock(log)
    }
  }

  private static func endsWithTreeBlock(_ log: any ReadableLog) throws -> Bool {
    let sequence = log.length - 1
    let bytes = try log.block(at: sequence)
    // A block that cannot be decoded is the answer, and no failure.
    return (try? Block(decoding: bytes, sequence: sequence).levels()) != nil
  }
}
