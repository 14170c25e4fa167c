import ByteCoding
import Glibc
import JSON
import SchemaJSON
import Tables
import ToolKit

/// The requests on standard input. Until it is settled, it can be read again by another coding, and holds its warnings
/// back. One thread at a time may use it.
final class RequestInput: @unchecked Sendable {
  private var reader: RequestReader
  private var coding: any MethodCoding
  private var remarks = Remarks()
  private var account = LoadAccount()
  private var lacking: LackingFields
  /// The requests of a batch mostly have the same members.
  private var lastNames: [MemberName] = []
  private let dialect: TableDialect
  /// The rest of a file that was checked as a whole. The next request is last.
  private var checked: [CallRequest]?

  /// The memory for checked requests, in bytes. A larger file is read twice.
  private static let maximumCheckedSize = 64 << 20

  init(_ coding: any MethodCoding, dialect: TableDialect) {
    _ = StandardInput.fileStart
    Messages.awaitTyping()
    (self.coding, self.dialect, lacking) = (coding, dialect, LackingFields(coding))
    reader = Self.reader(for: coding, dialect)
  }

  private static func reader(
    for coding: any MethodCoding, _ dialect: TableDialect
  ) -> RequestReader {
    let lines = RecordReader(
      descriptor: 0, name: StandardInput.name, framing: .textLines, encoding: dialect.encoding,
      limit: 2 * CallRequest.maximumSize)
    return RequestReader(
      LineSource(lines, name: StandardInput.name, dialect: dialect),
      fields: coding.requestFields)
  }

  /// Begins again, and forgets the warnings so far.
  func restart(_ coding: any MethodCoding) {
    (self.coding, remarks, account, lastNames) = (coding, Remarks(), LoadAccount(), [])
    lacking = LackingFields(coding)
    reader.restart(fields: coding.requestFields)
  }

  /// Keeps the coding for good.
  func settle() {
    reader.settle()
    remarks.release()
  }

  /// Throws unless all requests of a file are valid. Afterwards they come again, without the same warnings.
  func checkAll(from start: off_t) throws {
    var (requests, size) = ([CallRequest](), 0)
    try BatchCheck.require(self) { request in
      var request = request
      request.changes = request.changes.map(\.withoutRecord)
      size += request.body.count + 1_024
      if size <= Self.maximumCheckedSize { requests.append(request) } else { requests = [] }
      return nil
    }
    guard size > Self.maximumCheckedSize else { return checked = requests.reversed() }
    lseek(0, start, SEEK_SET)
    reader = Self.reader(for: coding, dialect)
    account = LoadAccount()
    settle()
  }

  /// Whether the next request will probably come without waiting.
  var isReady: Bool { reader.isReady }

  func nextItem() throws(ToolError) -> RequestReader.Item? {
    let item = try reader.next()
    for warning in reader.takeWarnings() { remarks.warn(warning) }
    if let item { remarks.say(item.remarks, line: item.line) }
    if let header = reader.header, case .success(let row)? = item?.content { lacking.add(row, header: header) }
    return item
  }

  /// Before the requests so far are sent, or would be.
  ///
  /// - Parameter hasEnded: false if more may follow, unless they were checked before.
  func tellLacking(hasEnded: Bool = true, _ runner: () throws -> CallRunner) throws {
    if let text = try lacking.warning(runner, isWhole: hasEnded || checked != nil) { remarks.warn(text) }
  }

  /// At the end of an input that is sent, or would be.
  func tellAccount() { for warning in account.warnings(coding.requestFields ?? []) { remarks.warn(warning) } }

  /// The next call of a batch. An invalid item becomes a call with a problem.
  ///
  /// - Parameter isCheck: whether no server will be asked. A real run leaves to the server what that refuses, and goes on.
  func next(isCheck: Bool = false) throws(ToolError) -> CallRequest? {
    if checked != nil { return checked?.popLast() }
    guard let item = try nextItem() else {
      let makesRecords = account.hasPuts || coding.replacedCollection != nil
      if makesRecords { for warning in reader.finalWarnings { remarks.warn(warning) } }
      return nil
    }
    var request: CallRequest
    var label = JSONObject()
    do throws(FormError) {
      let given = try item.content.get()
      let members = RequestMembers(coding.request(within: given), of: coding) { keys, fields in
        if !lastNames.elementsEqual(keys, by: { $0.text.isExactly($1) }) {
          lastNames = MemberName.match(keys, to: fields)
        }
        return lastNames
      }
      label = coding.label(of: members.json, within: given)
      if let cause = members.refusal { throw FormError(cause) }
      remarks.say(members.remarks, line: item.line)
      if isCheck, let cause = coding.certainRefusal(of: members.json) { throw FormError(cause) }
      request = try coding.request(members.json, isStrict: false)
      request.line = UInt64(item.line)
      remarks.say(request.warnings, line: item.line)
      account.add(request, members.json, coding.requestFields ?? [])
      if reader.header == nil { lacking.add(members.json, header: nil) }
    } catch {
      request = CallRequest(body: [], problem: InputProblem(line: item.line, cause: "\(error)"))
    }
    (request.label, request.line) = (request.label.count > 0 ? request.label : label, UInt64(item.line))
    return request
  }
}
