import HTTP
import JSON

/// Reads the body of a request as JSON.
enum JSONBody {
  /// The media type of RFC 7396.
  static let mergePatchType = "application/merge-patch+json"

  static func isMergePatch(_ request: HTTPRequest) -> Bool {
    request.fields["Content-Type"]?.prefix { !"; \t".contains($0) }.lowercased() == mergePatchType
  }

  /// - Parameter isFlat: whether the request is an object with a few members.
  static func parse(_ request: HTTPRequest, isFlat: Bool) throws(Refusal) -> JSON {
    let text = try text(request, isFlat: isFlat)
    guard text.contains(where: { $0 > 32 }) else { throw .badRequest("the request has no body; expected a JSON body") }
    do { return try JSON(parsingExactly: text) } catch { throw .badRequest("\(error)") }
  }

  /// The body, if it is safe to parse: a parsed value takes many times the room of its text.
  static func text(_ request: HTTPRequest, isFlat: Bool = false) throws(Refusal) -> [UInt8] {
    if let coding = request.fields["Content-Encoding"], HTTPFields.compressions.contains(coding.lowercased()) {
      throw Refusal(
        .unsupportedMedia, "BAD_REQUEST", "this server does not accept compressed request bodies",
        ["Accept-Encoding": "identity"])
    }
    guard request.fields["Content-Range"] == nil else {
      throw .badRequest("this server does not accept partial request bodies (Content-Range)")
    }
    // Editors may have put a byte order mark before it.
    let text = request.body.starts(with: [0xef, 0xbb, 0xbf]) ? Array(request.body[3...]) : request.body
    let limit = isFlat ? 100 : 100_000
    guard hasValues(text, upTo: limit) else {
      throw .badRequest(
        "the body contains more than \(limit) JSON values\(isFlat ? "; send a single object per request" : "")")
    }
    return text
  }

  /// Counts without building: outside of strings, each value but the first follows a bracket or a comma.
  private static func hasValues(_ text: [UInt8], upTo limit: Int) -> Bool {
    var (count, isInString, isEscaped) = (1, false, false)
    for byte in text {
      switch byte {
      case _ where isEscaped: isEscaped = false
      case UInt8(ascii: "\\"): isEscaped = isInString
      case UInt8(ascii: "\""): isInString.toggle()
      case UInt8(ascii: "["), UInt8(ascii: "{"), UInt8(ascii: ","): if !isInString { count += 1 }
      default: break
      }
      if count > limit { return false }
    }
    return true
  }
}
