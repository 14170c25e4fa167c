import Glibc
import JSON
import RegistryCalls
import SchemaJSON
import Tables
import ToolKit

/// Finds the request of a single call: in the argument, or else on standard input.
///
/// A call that can do without a request must not wait for input, nor use up that of a loop around it. So it looks only
/// at a file that nobody has begun to read, and leaves it unread. A list also looks into a pipe.
struct SingleRequest {
  private let method: String
  private let dialect: TableDialect
  private var argument: JSON?
  private var input: RequestInput?
  /// The request that ``input`` has given.
  private var row: JSON?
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

  /// Without its query, a list would print all records.
  mutating func takeQueryFromPipe() throws(ToolError) {
    guard argument == .none, method.hasPrefix("list-"), case let start = StandardInput.beginningOfPipe(),
      Self.beginsWithObject(start[...])
    else { return }
    guard !StandardInput.isInherited else {
      // The lines of a loop around the command are mostly records, and must stay in the pipe.
      let json = try? JSON(parsingExactly: start)
      if json?.object?.keys.allSatisfy((Query.members + ["type", "owner", "driveKey"]).contains) == true {
        argument = json
      }
      return
    }
    do { argument = try onlyObject() } catch { throw Self.naming(source: error) }
  }

  private static func beginsWithObject(_ bytes: ArraySlice<UInt8>) -> Bool {
    let bytesOfMarks: [UInt8] = [0xef, 0xbb, 0xbf, 0xfe, 0xff]
    return bytes.first { $0 > 0x20 && !bytesOfMarks.contains($0) } == UInt8(ascii: "{")
  }

  /// May be asked again with another coding.
  mutating func request(by lookup: MethodLookup) throws(ToolError) -> CallRequest {
    let coding = lookup.coding
    warning = nil
    if let argument { return try encode(argument, coding) }
    // A pipe that an earlier coding has read is not lost.
    if coding.needsRequest || input != nil || method.hasPrefix("put-") && StandardInput.kind == S_IFIFO {
      row = try [S_IFREG, S_IFIFO, S_IFSOCK].contains(StandardInput.kind) ? read(lookup) : .none
      return try encode(row, coding)
    }
    guard StandardInput.fileStart == 0 else { return try encode(.none, coding) }
    defer { lseek(0, 0, SEEK_SET) }
    do { return try encode(objectInFile(), coding) } catch {
      // Without its request, a list would lack its filter. A method without fields, such as status, misses nothing.
      guard coding.requestFields?.isEmpty == false else {
        warning = "standard input is ignored: \(error)"
        return try encode(.none, coding)
      }
      throw Self.naming(source: error)
    }
  }

  /// The text of the query to which the options of a list add, if there is one.
  mutating func query() throws(ToolError) -> String? {
    guard argument == .none, StandardInput.fileStart == 0 else { return argument?.text() }
    defer { lseek(0, 0, SEEK_SET) }
    do { return try objectInFile()?.text() } catch { throw Self.naming(source: error) }
  }

  private static func naming(source error: ToolError) -> ToolError {
    let hint =
      "the request is read from \(StandardInput.name); if that input is not meant for this call, add </dev/null"
    return ToolError(error.status, error.message, hints: error.hints + [hint])
  }

  /// The JSON in the file on standard input, if the file begins like an object, or the user has named its encoding.
  private mutating func objectInFile() throws(ToolError) -> JSON? {
    if dialect.encoding == .utf8 {
      var start = [UInt8](repeating: 0, count: 1 << 16)
      let count = max(0, pread(0, &start, start.count, 0))
      guard Self.beginsWithObject(start[..<count]) else { return .none }
    }
    return try onlyObject()
  }

  /// A file with several objects is no request, and may be meant for a later command of a script.
  private mutating func onlyObject() throws(ToolError) -> JSON? {
    var reader = StandardInput.reader(fields: nil, dialect)
    guard let item = try reader.next() else { return .none }
    let json: JSON
    do { json = try item.content.get() } catch { throw refusal("\(InputProblem(line: item.line, cause: "\(error)"))") }
    guard case .success? = try reader.next()?.content else { return .some(json) }
    let cause = "has several requests; pass --batch to send them"
    guard StandardInput.fileStart != nil else { throw refusal("\(StandardInput.name) \(cause)") }
    warning = "\(StandardInput.name) is ignored, because it \(cause)"
    return .none
  }

  /// Refuses a write that may have been meant otherwise.
  func refuseDoubts(about request: CallRequest) throws(ToolError) {
    var cause = request.doubt
    if cause == nil, let row { cause = try input?.erasure(by: row) }
    if let cause { throw refusal(cause, hints: [InputProblem.hintForDoubts]) }
  }

  /// Gives the warnings of the last reading.
  func settle() {
    input?.settle()
    if let warning { Messages.warning(warning) }
  }

  /// The only request on standard input; nil when there is none.
  private mutating func read(_ lookup: MethodLookup) throws(ToolError) -> JSON? {
    let input = input ?? RequestInput(lookup.coding, dialect: dialect)
    self.input = input
    input.restart(lookup)
    var request = JSON?.none
    while let item = try input.nextItem() {
      switch (item.content, request) {
      case (.failure(let error), _):
        throw refusal(
          "\(InputProblem(line: item.line, cause: "\(error)"))", hints: item.isDoubt ? [InputProblem.hintForDoubts] : []
        )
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
