package import Autobase
import ByteCoding
import JSON
import Registry

/// The latest error messages of programs at this node. They are stored in the user data of the node's log, since the
/// view must be the same on all nodes.
package struct FailureLog {
  private static let storedName = "hypertools/failures"
  private static let limit = 64

  let log: (any LocalLog)?

  package init(log: (any LocalLog)?) { self.log = log }

  func add(_ ticket: Ticket, _ cause: String) throws {
    let kept = try items().filter { $0["ticket"] != ticket.json }.suffix(Self.limit - 1)
    let new: JSON = ["ticket": ticket.json, "cause": .string(cause)]
    try log?.setUserData(Self.storedName, JSON.array(Array(kept) + [new]).utf8())
  }

  /// A stored refusal with its cause, if that is still known.
  package func explain(_ refusal: WriteRefusal, of ticket: Ticket) throws -> WriteRefusal {
    guard refusal == .failure(nil) || refusal.code == .badAnswer else { return refusal }
    let cause = try items().last { $0["ticket"] == ticket.json }?["cause"]?.string
    return WriteRefusal(refusal.code, refusal.detail, because: cause)
  }

  private func items() throws -> [JSON] {
    try log?.userData(Self.storedName).flatMap { try? JSON(parsing: $0) }?.array ?? []
  }
}
