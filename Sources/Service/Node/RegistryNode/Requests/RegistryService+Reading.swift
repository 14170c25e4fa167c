import Autobase
import CompactEncoding
import Hyperbee
import JSON
import QueryIndex
package import Registry

/// What calls read, in the state that they have asked for.
extension RegistryService {
  /// The records as a read shows them.
  package func records(_ consistency: Consistency) throws -> DatabaseView {
    guard consistency != .local, case let view = try node.base.view(RegistryView.name), view.signedLength < view.length
    else { return node.records }
    return try node.records.signed(view.signedLength)
  }

  package func entries(_ consistency: Consistency) throws -> RegistryView {
    consistency == .local ? node.view : RegistryView(try records(consistency))
  }

  /// A page of records. A call that can be made again gets it in parts.
  func page(
    _ query: RecordRange, for call: Call, where isWanted: (Value) -> Bool = { _ in true }
  ) throws
    -> RecordScan.Page
  {
    let records = try records(call.terms.consistency)
    try requireComplete(query, in: records)
    let database = try records.database()
    var all = Int.max
    guard let progress = call.progress else {
      return try CallState().page(query, in: database, work: &all, where: isWanted)
    }
    return try share(of: call.caller) { try progress.page(query, in: database, work: &$0, where: isWanted) }
  }

  /// The same for a request of `list-C`: a query, or one in `count` or `explain`.
  func answer(_ request: JSON, of collection: RecordCollection, for call: Call) throws -> [UInt8] {
    let (kind, json) = Query.unwrapping(request)
    let (records, collection) =
      if let position = json["at"], !position.isNull {
        try self.records(at: position, of: collection, for: call)
      } else { (try self.records(call.terms.consistency), collection) }
    var query = try Query(json, of: collection)
    if kind == "count" { query.sort = [] }
    let plans = query.plans
    guard let plan = try plans.first(where: { try !records.isIncomplete(for: $0.range) }) else {
      try plans.first.map { try requireComplete($0.range, in: records) }
      throw FormError("after: it takes next of the last count")
    }
    guard kind != "explain" else { return plan.json.utf8() }
    let database = try records.database()
    let onlyCounts = kind == "count"
    func indexed() throws -> IndexScan? {
      guard IndexScan.suits(plan, onlyCounts: onlyCounts), let index = index(records.bee.version) else { return nil }
      return IndexScan(plan, in: index, of: try node.records.definition(), onlyCounts: onlyCounts)
    }
    func answer(_ progress: CallState, _ work: inout Int) throws -> [UInt8] {
      try progress.answer(plan, onlyCounts: onlyCounts, in: database, or: indexed, work: &work)
    }
    var all = Int.max
    guard let progress = call.progress else { return try answer(CallState(), &all) }
    return try share(of: call.caller) { try answer(progress, &$0) }
  }

  /// Refuses a query whose answer would lack records.
  package func requireComplete(_ query: RecordRange, in records: DatabaseView? = nil) throws {
    guard try (records ?? node.records).isIncomplete(for: query) else { return }
    throw RegistryFailure.refused(
      "The index \(query.index?.name ?? "") does not have all records yet; if no `registry-admin schema set` is "
        + "running, run it again", .indexIncomplete)
  }
}
