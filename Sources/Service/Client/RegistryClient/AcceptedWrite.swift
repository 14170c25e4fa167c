public import JSON
import RegistryCalls

/// A node has stored a write, but no majority has signed it yet. **Do not send the write again**: the node passes it on when the
/// majority is back. Until then, the write can still be refused, and is lost if that node's disk is.
public struct AcceptedWrite: Error, Sendable, CustomStringConvertible {
  /// Pass it to `waitUntilSigned(_:)`, at any node, to learn the outcome. It is null if the node has given no ticket.
  public let ticket: JSON
  /// Whether the node's own records refuse the write. The final order decides.
  public let expectsRefusal: Bool
  let isReplay: Bool

  init(_ expectation: Expectation?) {
    ticket = expectation?.ticket.json ?? .null
    (expectsRefusal, isReplay) = (expectation?.isRefused == true, expectation?.isReplay == true)
  }

  public var description: String {
    "The write is stored, but no majority of the indexers has signed it yet; do not send it again"
      + (expectsRefusal ? ". The node expects it to be refused" : "")
  }
}
