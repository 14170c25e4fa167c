package import JSON

/// The details of a write that has taken effect. A node sends them in reply to a retry, or to `outcome`.
package struct Decision: Sendable {
  /// Whether the write came before under the same key.
  package let isReplay: Bool
  /// The reply of the write's program, or its `WrittenRecords`.
  package let reply: JSON?

  package init(isReplay: Bool = false, reply: JSON?) { (self.isReplay, self.reply) = (isReplay, reply) }

  /// Returns nil if the answer is not a decision, but a ticket, for example.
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

  /// The form that users see in every interface, `{"reply": …}`; nil if the write has no reply.
  package var shown: JSON? { reply.map { ["reply": $0] } }
}
