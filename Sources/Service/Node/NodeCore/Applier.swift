package import Autobase

/// Who applies the log entries of other writers to the view of a node.
package enum Applier {
  /// This process, by the rule of the database.
  case rule
  /// This process, by asking a program that follows the same rule. The program is not asked before the node runs.
  case program(any Application)
  /// The `order` stage. This process applies only when it appends, since a log entry carries a vote.
  case stage
}
