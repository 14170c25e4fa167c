import Glibc
import JSON
import RegistryCalls
import SchemaJSON
import Tables
import ToolKit

/// Finds the request of a single call: in the argument, or else on standard input.
///
/// A call that can do without a request must not wait for input, nor use up that of a loop around it. So it looks only
/// at a file that nobody has begun to read, and leaves it unread.
struct SingleRequest {
  private let method: String
  private let dialect: TableDialect
  private var argument: JSON?
  private var input: RequestInput?
  private var warning: String?

  static let quotingHint = #"a request is a JSON object in single quotes, such as '{"FIELD":"VALUE"}'"#

  init(_ method: String, argument: String?, dialect: TableDialect) throws(ToolError) {
    (self.method, self.dialect) = (method, dialect)
    guard let argument else { return }
    do { self.argument = .some(try JSON(parsingExactly: Array(argument.utf8))) } catch {
      // A shell takes the double quotes out of JSON that is not in single quotes.
      let wasQuoted = argument.hasPrefix("{") && argument.contains("\"")
      throw refusal("\(error)", hints: wasQuoted ? [] : [Self.quotingHint])
    }
  }

  /// May be asked again with another coding.
  mutating func request(by coding: any MethodCoding) throws(ToolError) -> CallRequest {
    warning = nil
    if let argument { return try encode(argument, coding) }
    // A pipe that an earlier coding has read is not lost.
    if coding.needsRequest || input != nil {
      return try encode([S_IFREG, S_IFIFO, S_IFSOCK].contains(StandardInput.kind) ? read(coding) : .none, coding)
    }
    if method.hasPrefix("put-"), StandardInput.kind == S_IFIFO {
      warning =
        "no record was given as an argument, so an empty record is sent, and the pipe on "
        + "standard input is ignored; pass --batch to read records from the pipe"
    }
    guard StandardInput.fileStart == 0 else { return try encode(.none, coding) }
    defer { lseek(0, 0, SEEK_SET) }
    var found: [UInt8]?
    do { found = try objectInFile() } catch {
      // Without its request, a list would lack its filter. A method without fields, such as status, misses nothing.
      guard coding.requestFields?.isEmpty ?? true else { throw error }
      warning = "standard input is ignored: \(error)"
    }
    guard let text = found else { return try encode(.none, coding) }
    if let json = try? JSON(parsingExactly: text), EntryQuery.isNeeded(method, json),
      (try? EntryQuery.request(json)) != nil
    {
      return try encode(json, coding)
    }
    do { return try encode(JSON(parsingExactly: text), coding) } catch {
      // The file may be meant for a later command of a script.
      warning = "standard input is ignored: \(error)"
      return try encode(.none, coding)
    }
  }

  /// The text of the file on standard input, if it is small and begins like a JSON object, or the user has named its encoding.
  ///
  /// - Throws: if such a file is in another encoding.
  private func objectInFile() throws(ToolError) -> [UInt8]? {
    if dialect.encoding == .utf8 {
      var file = RecordReader(descriptor: 0, name: StandardInput.name, framing: .whole, limit: 1 << 16)
      let bytesOfMarks: [UInt8] = [0xef, 0xbb, 0xbf, 0xfe, 0xff]
      guard let bytes = try? file.next(),
        bytes.first(where: { $0 > 0x20 && !bytesOfMarks.contains($0) }) == UInt8(ascii: "{")
      else { return nil }
      lseek(0, 0, SEEK_SET)
    }
    var reader = RecordReader(descriptor: 0, name: StandardInput.name, framing: .text, encoding: dialect.encoding)
    return try reader.next()
  }

  func tellLacking(_ runner: CallRunner) throws { try input?.tellLacking { runner } }

  /// Gives the warnings of the last reading.
  func settle() {
    input?.settle()
    if let warning { Messages.warning(warning) }
  }

  /// The only request on standard input; nil when there is none.
  private mutating func read(_ coding: any MethodCoding) throws(ToolError) -> JSON? {
    let input = input ?? RequestInput(coding, dialect: dialect)
    self.input = input
    input.restart(coding)
    var request = JSON?.none
    while let item = try input.nextItem() {
      switch (item.content, request) {
      case (.failure(let error), _): throw refusal("\(InputProblem(line: item.line, cause: "\(error)"))")
      case (.success, .some):
        throw refusal(
          "\(StandardInput.name) has more than one request; nothing was sent",
          hints: ["pass --batch to send all of the requests"])
      case (.success(let json), .none): request = .some(json)
      }
    }
    return request
  }

  /// Unlike a batch, a single call refuses every member that it does not know for certain.
  private func encode(_ json: JSON?, _ coding: any MethodCoding) throws(ToolError) -> CallRequest {
    let members = json.map { RequestMembers(coding.request(within: $0), of: coding) }
    if let name = members?.doubtful.first, let fields = coding.requestFields {
      var near = name.field?.name
      if case .unknown(let other) = name.meaning { near = other }
      throw refusal(
        "there is no field \(name.text); the fields are: \(fields.map(\.name).joined(separator: ", "))",
        hints: near.flatMap { fields.count > 1 ? ["did you mean \($0)?"] : nil } ?? [])
    }
    do { return try coding.request(members?.json, isStrict: true) } catch { throw refusal("\(error)") }
  }

  private func refusal(_ text: String, hints: [String] = []) -> ToolError {
    ToolError(.usage, "\(method): \(text)", hints: hints)
  }
}
