/// Decides whether a base may append to its local log.
///
/// The owner of a base may know that the log has another history elsewhere, or may have one. An entry would then fork the
/// log for good. A base without a gate appends whenever its local writer is a member.
package protocol AppendGate: AnyObject {
  /// Whether the base may vote. The base asks before it decides on a vote by itself, so that a closed gate is no error.
  func permitsVotes(by base: Autobase) -> Bool

  /// Lets the queued entries pass, or throws the reason against them. No entry reaches the local log without this call.
  ///
  /// - Parameter hasValues: false if the only entry is a vote.
  func requirePermission(for base: Autobase, hasValues: Bool) throws
}
