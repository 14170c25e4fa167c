import JSON

/// The reply to a call with the consistency `current`: the method's reply, and one further byte that says how far it holds.
package struct MarkedReply: Sendable {
  package enum Standing: UInt8, Sendable {
    /// A read that a majority has confirmed, or a write that is signed. The reply of such a write is empty, or a ``Decision``.
    case final
    /// The node has no majority. A read shows the node's own state, and a write is only accepted.
    case unconfirmed
    /// The write is stored, and holds as soon as its place in the order is signed.
    case unsigned
    /// The write is stored, and only the method `outcome` can tell its result.
    case undecided
  }

  package var standing: Standing
  /// For a write that is not final, an ``Expectation``.
  package var reply: [UInt8]

  package init(_ standing: Standing, _ reply: [UInt8]) { (self.standing, self.reply) = (standing, reply) }

  package init?(_ bytes: [UInt8]) {
    reply = bytes
    guard let standing = reply.popLast().flatMap(Standing.init) else { return nil }
    self.standing = standing
  }

  package var bytes: [UInt8] { reply + [standing.rawValue] }

  /// The ticket of a write that is not final. A node of release 0.6.0 gives none for a plain write.
  package var expectation: Expectation? { (try? JSON(parsingExactly: reply)).flatMap { Expectation($0) } }
}
