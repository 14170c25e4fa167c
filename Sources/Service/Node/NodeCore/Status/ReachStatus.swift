package import JSON

/// Whether other hosts can reach a node through its DHT.
package struct ReachStatus: Sendable {
  /// The reachability as one word for programs; registry-admin(1) lists the words.
  package var kind: String
  /// The UDP port that a firewall has to admit.
  package var port: Int
  /// One line for people.
  package var text: String
  package var nextStep: String?

  package init(kind: String, port: Int, text: String, nextStep: String?) {
    (self.kind, self.port, self.text, self.nextStep) = (kind, port, text, nextStep)
  }

  init?(_ json: JSON?) {
    guard let kind = json?["kind"]?.string, let port = json?["port"]?.integer, let text = json?["text"]?.string else {
      return nil
    }
    self.init(kind: kind, port: Int(port), text: text, nextStep: json?["nextStep"]?.string)
  }

  package var json: JSON {
    [
      "kind": .string(kind), "port": .integer(Int64(port)), "text": .string(text),
      "nextStep": nextStep.map { .string($0) } ?? .null,
    ]
  }
}
