package import Definitions
package import JSON

/// A ticket, with what the called node's own records say about its write. Without a majority, the node cannot know the outcome,
/// but it can say what it expects.
///
/// A ticket with a further member is refused when a caller sends it back. So a node sends this form only to a caller that asks for it, and the
/// caller passes only the plain ticket on.
package struct Expectation: Sendable {
  /// The member that marks a write which the node's own records refuse.
  package static let refusal: (name: String, value: JSON) = ("expected", "refused")

  package let ticket: Ticket
  package let isRefused: Bool
  /// Whether the ticket is that of an earlier call with the same id.
  package let isReplay: Bool

  package init(_ ticket: Ticket, isRefused: Bool, isReplay: Bool) {
    (self.ticket, self.isRefused, self.isReplay) = (ticket, isRefused, isReplay)
  }

  /// Returns nil for a reply that is no ticket.
  package init?(_ json: JSON) {
    guard var object = json.object else { return nil }
    isRefused = object[Self.refusal.name].take() == Self.refusal.value
    isReplay = object["replayed"].take() == true
    guard let ticket = try? Ticket(.object(object)) else { return nil }
    self.ticket = ticket
  }

  package var json: JSON {
    var object = ticket.json.object ?? JSONObject()
    if isRefused { object[Self.refusal.name] = Self.refusal.value }
    if isReplay { object["replayed"] = true }
    return .object(object)
  }
}
