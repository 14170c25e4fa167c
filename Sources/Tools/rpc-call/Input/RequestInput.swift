import ByteCoding
import Glibc
import JSON
import RegistryCalls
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
  private var keys: RepeatedKeys?
  private var erasures: ErasureCheck?
  /// The requests of a batch mostly have the same members.
  private var lastNames: [MemberName] = []
  private let dialect: TableDialect
  /// The requests that were read ahead, and have passed all checks or have their problems. The next request is last.
  private var ahead: [CallRequest] = []

  /// The memory for checked requests, in bytes. A larger file is read twice.
  private static let maximumCheckedSize = 64 << 20

  init(_ coding: any MethodCoding, dialect: TableDialect) {
    _ = StandardInput.fileStart
    Messages.awaitTyping()
    (self.coding, self.dialect) = (coding, dialect)
    reader = Self.reader(for: coding, dialect)
  }

  private static func reader(
    for coding: any MethodCoding, _ dialect: TableDialect
  ) -> RequestReader {
    if let start = StandardInput.fileStart { lseek(0, start, SEEK_SET) }
    var reader = StandardInput.reader(fields: coding.requestFields, dialect)
    // A file can be read again, so its lines need not be kept.
    if StandardInput.fileStart != nil { reader.settle() }
    return reader
  }

  /// Begins again, and forgets the warnings so far.
  ///
  /// - Parameter readsRecords: whether to ask a server for the records that puts would replace.
  func restart(_ lookup: MethodLookup, readsRecords: Bool = true) {
    (coding, remarks, account, lastNames, ahead) = (lookup.coding, Remarks(), LoadAccount(), [], [])
    // An atomic write refuses every repeated key by itself.
    keys = coding.replacedCollection == nil || dialect.isForced || lookup.form.isAtomic ? nil : RepeatedKeys()
    erasures = readsRecords && !dialect.isForced ? ErasureCheck(lookup) : nil
    if StandardInput.fileStart == nil {
      reader.restart(fields: coding.requestFields)
    } else {
      reader = Self.reader(for: coding, dialect)
    }
  }

  /// Keeps the coding for good.
  func settle() {
    reader.settle()
    remarks.release()
  }

  /// Throws unless all requests of a file are valid. Afterwards they come again, without the same warnings.
  func checkAll() throws {
    var (requests, size) = ([CallRequest](), 0)
    try BatchCheck.require(self) { request in
      var request = request
      request.changes = request.changes.map(\.withoutRecord)
      size += request.body.count + 1_024
      if size <= Self.maximumCheckedSize { requests.append(request) } else { requests = [] }
      return nil
    }
    (keys, erasures) = (nil, nil)
    guard size > Self.maximumCheckedSize else { return ahead = requests.reversed() }
    reader = Self.reader(for: coding, dialect)
    account = LoadAccount()
  }

  /// Whether the next request will probably come without waiting.
  var isReady: Bool { !ahead.isEmpty || reader.isReady }

  func nextItem() throws(ToolError) -> RequestReader.Item? {
    let item = try reader.next()
    for warning in reader.takeWarnings() { remarks.warn(warning) }
    if let item { remarks.say(item.remarks, line: item.line) }
    return item
  }

  /// What the row of a single call would erase; nil if nothing.
  func erasure(by row: JSON) throws(ToolError) -> String? {
    guard let erasures, let risk = erasures.risk(of: row, header: reader.header, unknown: nil) else { return nil }
    return try erasures.causes(of: [risk])[0]
  }

  /// At the end of an input that is sent, or would be.
  func tellAccount() { for warning in account.warnings(coding.requestFields ?? []) { remarks.warn(warning) } }

  /// The next call of a batch. An invalid item becomes a call with a problem.
  ///
  /// - Parameter isCheck: whether no server will be asked. A real run leaves to the server what that refuses, and goes on.
  func next(isCheck: Bool = false) throws(ToolError) -> CallRequest? {
    if let request = ahead.popLast() { return request }
    guard let first = try read(isCheck) else { return nil }
    guard first.risk != nil, let erasures else { return first.request }
    // The records at risk are read many at a time.
    var rows = [first]
    while rows.count < CallRunner.maximumCallCount, reader.isReady, let row = try read(isCheck) { rows.append(row) }
    var causes = try erasures.causes(of: rows.compactMap(\.risk))[...]
    ahead = rows.map { request, risk in
      guard risk != nil, case let cause?? = causes.popFirst() else { return request }
      var refused = CallRequest(body: [], line: request.line)
      (refused.label, refused.problem) = (
        request.label, InputProblem(line: Int(request.line), cause: cause, isDoubt: true)
      )
      return refused
    }.reversed()
    return ahead.popLast()
  }

  private func read(_ isCheck: Bool) throws(ToolError) -> (request: CallRequest, risk: ErasureCheck.Risk?)? {
    guard let item = try nextItem() else { return nil }
    var request: CallRequest
    var (label, isDoubt, risk) = (JSONObject(), item.isDoubt, ErasureCheck.Risk?.none)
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
      if isCheck, let cause = coding.certainRefusal(of: members.json) { throw FormError(cause) }
      request = try coding.request(members.json, isStrict: false)
      request.line = UInt64(item.line)
      let ignored = item.ignoredColumn ?? members.ignored
      if !dialect.isForced,
        let cause = members.doubt ?? request.doubt ?? omission(of: ignored, from: request)
          ?? repetition(by: request, members.json)
      {
        isDoubt = true
        throw FormError(cause)
      }
      remarks.say(members.remarks + request.warnings, line: item.line)
      account.add(request, members.json, coding.requestFields ?? [])
      risk = erasures?.risk(of: members.json, header: reader.header, unknown: members.ignored)
    } catch {
      request = CallRequest(body: [], problem: InputProblem(line: item.line, cause: "\(error)", isDoubt: isDoubt))
    }
    (request.label, request.line) = (request.label.count > 0 ? request.label : label, UInt64(item.line))
    return (request, risk)
  }

  /// A patch may name any of the fields, so a renamed column leaves no gap by which to notice the lost change.
  private func omission(of name: String?, from request: CallRequest) -> String? {
    guard let name, request.changes.first?.isPatch == true, reader.header?.count != coding.requestFields?.count else {
      return nil
    }
    return "\"\(name.prefix(100))\" matches no field, so this patch would leave that value out"
  }

  /// A table, an array or a file is a set of records. JSON lines in a pipe are a stream of writes, and may change a record often.
  private func repetition(by request: CallRequest, _ json: JSON) -> String? {
    guard keys != nil, StandardInput.fileStart != nil || !reader.isSequence,
      request.isRepeatable, !request.hasMadeKey, let key = request.changes.first?.target ?? json["name"]?.utf8(),
      let line = keys?.add(request, key: key)
    else { return nil }
    return "line \(line) has the same key but other values, and this put would replace them"
  }
}
