/// Why a member cannot go on with the next operation. It waits, since skipping the operation would part its view from
/// those of the others.
package enum CannotApply: Error, Sendable, Hashable, CustomStringConvertible {
  /// The log has a definition that this version cannot read.
  case schema(String)
  /// The program of an operation is missing, or has failed.
  case program(String)

  package var description: String {
    switch self {
    case .schema(let cause):
      "this version of hypertools cannot read the schema of the database (\(cause)); upgrade hypertools"
    case .program(let text): text
    }
  }
}
