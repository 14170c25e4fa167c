import ToolKit

public enum ApplyProtocolError: Error, Sendable, Hashable {
  case notAnObject(String)
  /// A message of this type is not allowed at this time.
  case type(found: String?, expected: String)
  /// A member is missing or has the wrong type.
  case member(String, expected: String)
  case version(UInt64)
  /// The program wrote a line without being asked.
  case unasked
  case tooLong(limit: Int)
  /// An answer names another batch.
  case wrongBatch(UInt64, expected: UInt64)
  /// The number of results differs from the number of nodes in the batch.
  case resultCount(Int, expected: Int)
  case unknownView(String)
  case callInClassicView
  case otherViews(program: [String], commandLine: [String])
  case blockTooLarge(Int)
  /// The program requests blocks too often during one batch.
  case tooManyQuestions
}

extension ApplyProtocolError: CustomStringConvertible {
  /// A text that follows "the apply program broke the protocol: ".
  public var description: String {
    switch self {
    case .notAnObject(let reason): "a line is not a JSON object: \(reason)"
    case .type(let found?, let expected): "expected \(expected), but got a line of type \"\(found)\""
    case .type(nil, let expected): "expected \(expected), but got a line without a type"
    case .member(let name, let expected): "the field \(name) must be \(expected)"
    case .version(let version):
      "the program uses version \(version) of the protocol, but hypertools uses version \(ApplyLimits.version)"
    case .unasked: "the program wrote a line when no answer was expected"
    case .tooLong(let limit): "a line is longer than the limit of \(limit) bytes"
    case .wrongBatch(let id, let expected): "expected an answer to batch \(expected), but got an answer to batch \(id)"
    case .resultCount(let count, let expected):
      "the answer has \(counted(count, "result")), but the batch has \(counted(expected, "log entry", "log entries"))"
    case .unknownView(let name): "the view \"\(name)\" was not declared at the start"
    case .callInClassicView:
      "the program requested an action such as add-writer (a host call), which the classic Autobase does not support"
    case .otherViews(let program, let commandLine):
      "the program declares the views \(program.joined(separator: ", ")), but the "
        + "command line names \(commandLine.joined(separator: ", "))"
    case .blockTooLarge(let size): "a block of \(size) bytes exceeds the limit of \(ApplyLimits.blockByteCount) bytes"
    case .tooManyQuestions: "the program made more than \(ApplyLimits.getCount) requests for blocks in one batch"
    }
  }
}
