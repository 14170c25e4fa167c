import Glibc
import JSON
import SchemaJSON
import ToolKit

/// Finds the request of a single call: in the argument, or else on standard input.
///
/// A call that can do without a request must not wait for input, nor use up that of a loop around it. So it looks only
/// at a file that nobody has begun to read, and leaves it unread.
struct SingleRequest {
  let coding: MethodCoding

  func body(argument: String?) throws(ToolError) -> [UInt8] {
    if let argument {
      let json: JSON
      do { json = try JSON(parsingExactly: Array(argument.utf8)) } catch { throw refusal("\(error)") }
      return try encode(json)
    }
    var status = stat()
    let kind = fstat(0, &status) == 0 ? status.st_mode & S_IFMT : 0
    if coding.needsRequest { return try encode([S_IFREG, S_IFIFO, S_IFSOCK].contains(kind) ? read() : nil) }
    guard kind == S_IFREG, lseek(0, 0, SEEK_CUR) == 0 else { return try encode(nil) }
    defer { lseek(0, 0, SEEK_SET) }
    var reader = RecordReader(descriptor: 0, name: "standard input", framing: .text, limit: 1 << 16)
    guard let text = try? reader.next(), text.first(where: { $0 > 0x20 }) == UInt8(ascii: "{") else {
      return try encode(nil)
    }
    do { return try encode(JSON(parsingExactly: text)) } catch {
      // The file may be meant for a later command of a script.
      Messages.warning("standard input is ignored: \(error)")
      return try encode(nil)
    }
  }

  /// The only request on standard input; nil when there is none.
  private func read() throws(ToolError) -> JSON? {
    var reader = try InputThread.requests(coding)
    var request: JSON?
    var remarks = Remarks()
    while let item = try reader.next() {
      switch item.content {
      case .failure(let error): throw refusal("\(InputProblem(line: item.line, cause: "\(error)"))")
      case .success where request != nil:
        throw refusal("standard input has more than one request; nothing was sent", hints: ["--batch sends them all"])
      case .success(let json): request = .some(json)
      }
      remarks.say(item.remarks, line: item.line)
    }
    return request
  }

  /// Unlike a batch, a single call refuses every member that it does not know for certain.
  private func encode(_ json: JSON?) throws(ToolError) -> [UInt8] {
    let members = json.map { RequestMembers($0, fields: coding.requestFields) }
    if let name = members?.doubtful.first, let fields = coding.requestFields {
      var near = name.field?.name
      if case .unknown(let other) = name.meaning { near = other }
      throw refusal(
        "there is no member \(name.text); there are: \(fields.map(\.name).joined(separator: ", "))",
        hints: near.flatMap { fields.count > 1 ? ["did you mean \($0)?"] : nil } ?? [])
    }
    do { return try coding.body(members?.json, isStrict: true) } catch { throw refusal("\(error)") }
  }

  private func refusal(_ text: String, hints: [String] = []) -> ToolError {
    ToolError(.usage, "\(coding.method): \(text)", hints: hints)
  }
}
