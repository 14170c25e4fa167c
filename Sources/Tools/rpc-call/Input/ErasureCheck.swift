import ByteCoding
import JSON
import RegistryCalls
import Tables
import ToolKit

/// Finds the puts that would erase stored values by mistake: their table lacks a column, or their JSON has a field under
/// another name. Only the stored records tell whether anything is lost, so the check reads each record that is at risk.
final class ErasureCheck {
  /// A put that gives no value to some fields.
  struct Risk {
    fileprivate let key: JSON
    fileprivate let fields: [RequestField]
    /// The member of the JSON that matches no field; nil for a row of a table.
    fileprivate let unknown: String?
  }

  private let collection: RecordCollection
  private let optionalFields: [RequestField]
  private var settings: CallSettings
  private var fieldsWithoutColumn: [RequestField]?
  private var runner: CallRunner?
  /// Whether the server has no records that can be read in this way, like a server that only takes puts.
  private var isUnreadable = false

  /// Nil if the requests replace no records.
  init?(_ lookup: MethodLookup) {
    guard let collection = lookup.coding.replacedCollection else { return nil }
    (self.collection, settings) = (collection, lookup.settings)
    optionalFields = lookup.coding.requestFields?.filter { !$0.isRequired && collection.fills[$0.name] == nil } ?? []
    settings.once = nil
  }

  /// - Parameters:
  ///   - header: the fields that have a column; nil for JSON.
  ///   - unknown: a member of the JSON that matches no field. Without one, a field is left out on purpose.
  func risk(of json: JSON, header: [RequestField]?, unknown: String?) -> Risk? {
    if let header, fieldsWithoutColumn == nil {
      fieldsWithoutColumn = optionalFields.filter { field in !header.contains { $0.name.isExactly(field.name) } }
    }
    let fields = fieldsWithoutColumn ?? (unknown == nil ? [] : optionalFields.filter { json[$0.name] == .none })
    // A row whose key is generated replaces nothing.
    guard !fields.isEmpty, !isUnreadable, case let key = collection.keyMembers(of: json),
      key.count == collection.key.count
    else { return nil }
    return Risk(key: .object(key), fields: fields, unknown: header == nil ? unknown : nil)
  }

  /// For each put, what it would erase; nil if nothing.
  func causes(of risks: [Risk]) throws(ToolError) -> [String?] {
    let records: [JSON]
    do { records = try self.records(risks.map(\.key)) } catch let error as ToolError { throw error } catch {
      throw ToolError(.integrity, "cannot read the records that the load would replace: \(error)")
    }
    return zip(risks, records).map { risk, record in
      let names = risk.fields.filter { field in
        record[field.name].map { !$0.isNull && $0 != [] && $0.text() != field.standIn } == true
      }.map(\.name)
      guard !names.isEmpty else { return nil }
      let list = names.prefix(10).joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
      let reason = risk.unknown.map { "the field \"\($0.prefix(100))\" is unknown" } ?? "the table has no such column"
      return "this put would erase the stored \(list), since \(reason); patch-\(collection.name) keeps other fields"
    }
  }

  /// Null stands for no record.
  private func records(_ keys: [JSON]) throws -> [JSON] {
    let runner = try connected()
    let kind = CallKind(method: "get-\(collection.name)", effect: .reads)
    let binary = try collection.isEntries ? BinaryCoding(kind.method, schema: nil, request: nil, reply: nil) : nil
    runner.post(keys.map { (try? binary?.request($0, isStrict: false)) ?? CallRequest(body: $0.utf8()) })
    var answers: [CallRunner.Answered] = []
    try runner.run(kind, isQuestion: true, take: { answers += $0 })
    return try answers.map { answer -> JSON in
      switch answer.result {
      case .success(let bytes): return (try? binary?.answer(bytes) { _ in "" } ?? JSON(parsingExactly: bytes)) ?? .null
      case .failure(let error):
        let failure = CallFailure(error)
        if [.unknownMethod, .otherSchema].contains(FailureCode(failure.code)) { isUnreadable = true }
        // The put has the same key and the same caller, so its own answer names such a fault.
        guard isUnreadable || [.usage, .refused].contains(failure.status) else { throw failure.toolError(settings) }
        return .null
      }
    }
  }

  /// A connection of its own, since the puts of a pipe are sent meanwhile. The node first learns what other nodes have signed.
  private func connected() throws -> CallRunner {
    if let runner { return runner }
    let runner = try CallRunner(settings)
    if settings.defaults.wait != .stored { _ = try runner.ask(.status, .current) }
    self.runner = runner
    return runner
  }
}
