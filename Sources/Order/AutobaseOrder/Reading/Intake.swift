package import ByteCoding

/// Which stored log entries may enter the graph now. Those to which they refer enter it, too.
package struct Intake: Equatable, Sendable {
  /// The writers whose new entries are wanted, or nil for all.
  package var followed: Set<Fixed32>?
  /// For some writers, the ``WriterWindow/cost`` from which on their next entries wait until earlier ones are final.
  package var limits: [Fixed32: Int] = [:]

  package init() {}
}
