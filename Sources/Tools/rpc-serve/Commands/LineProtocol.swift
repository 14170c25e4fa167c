import ByteCoding
import JSON
import ProtomuxRPC
import ToolKit

/// The messages to and from an `--exec-lines` command: one JSON object per line.
enum LineProtocol {
  /// The longest line that the server accepts, in bytes: the largest reply in hex, and some room for the rest.
  static let maximumLineByteCount = 2 * CommandCall.maximumReplyByteCount + 65_536

  /// The line for a call: `{"caller":KEY,"method":NAME,"value":HEX}`.
  static func request(_ call: CommandCall) -> [UInt8] {
    let object: JSON = [
      "caller": .string(call.caller), "method": .string(call.method), "value": .string(Hex.encode(call.value)),
    ]
    var line: [UInt8] = []
    object.write(to: &line)
    line.append(10)
    return line
  }

  /// Decodes an answer: `{"value":HEX}`, `{"error":TEXT}` or `{"error":{"message":TEXT,"code":WORD}}`.
  static func answer(_ line: [UInt8]) throws(CommandFailure) -> [UInt8] {
    guard let object = try? JSON(parsing: WindowsText.unmarked(line)) else { throw .malformed("not JSON") }
    if let text = object["value"]?.string {
      guard let value = Hex.decode(text) else { throw .malformed("the field \"value\" must be a string of hex digits") }
      let limit = CommandCall.maximumReplyByteCount
      if value.count > limit { throw .tooLarge(limit: limit) }
      return value
    }
    guard let error = object["error"] else { throw .malformed("expected the field \"value\" or the field \"error\"") }
    if let text = error.string { throw .refused(RPCError.Cause(text, code: "COMMAND_FAILED")) }
    throw .refused(
      RPCError.Cause(error["message"]?.string ?? "the call failed", code: error["code"]?.string ?? "COMMAND_FAILED"))
  }
}
