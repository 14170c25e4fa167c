package import JSON

/// What a node says of a write that has held, if there is more to say than that: to its repeat, or to the question for its outcome.
package struct Decision: Sendable {
  /// Whether the write came before under the same key.
  package let isReplay: Bool
  /// What its program has replied, or its `WrittenRecords`.
  package let reply: JSON?

  package init(isReplay: Bool = false, reply: JSON?) { (self.isReplay, self.reply) = (isReplay, reply) }

  /// Nil for any other answer, such as a ticket.
  package init?(_ json: JSON) {
    self.init(isReplay: json["replayed"] == true, reply: json["reply"])
    guard isReplay || reply != nil, json.object?.count == members.count else { return nil }
  }

  package init?(_ bytes: [UInt8]) {
    guard bytes.starts(with: "{\"repl".utf8), let json = try? JSON(parsingExactly: bytes) else { return nil }
    self.init(json)
  }

  private var members: [(String, JSON)] {
    (isReplay ? [("replayed", true)] : []) + (reply.map { [("reply", $0)] } ?? [])
  }

  package var bytes: [UInt8] { members.isEmpty ? [] : JSON.object(JSONObject(members)).utf8() }

  /// `{"reply": …}`, which is what users get at each door.
  package var shown: JSON? { reply.map { ["reply": $0] } }
}
