/// A node has answered a read from its own state, since no majority has confirmed in time that the state is current.
public struct UnconfirmedRead: Error, Sendable, CustomStringConvertible {
  /// What the method would have returned. For a sequence of records, it is a sequence of the same type that reads the node's
  /// own state.
  public let answer: any Sendable

  package init(_ answer: any Sendable) { self.answer = answer }

  public var description: String {
    "The answer comes from one node's own state, which no majority of the indexers has confirmed"
  }

  /// Converts the result of a read, whether the read returns that result or throws it as unconfirmed.
  package static func converting<Reply, Answer: Sendable>(
    _ read: () async throws -> Reply, with convert: (Reply) async throws -> Answer
  ) async throws -> Answer {
    let reply: Reply
    do { reply = try await read() } catch let unconfirmed as UnconfirmedRead {
      guard let reply = unconfirmed.answer as? Reply else { throw unconfirmed }
      throw UnconfirmedRead(try await convert(reply))
    }
    return try await convert(reply)
  }
}
