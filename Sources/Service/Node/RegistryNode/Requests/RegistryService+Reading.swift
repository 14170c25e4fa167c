import Autobase
import CompactEncoding
import Hyperbee
import JSON
import QueryExecutor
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

  /// Answers the binary method `list-entries`.
  func listEntries(_ request: ListRequest, for call: Call) throws -> ListResponse {
    let records = try records(for: call)
    let executor = try QueryExecutor([request.plan], in: records)
    let page = try advance(executor, in: records, for: call) { Entry($0).map(request.wants) == true }
    guard case .records(let found, _) = page.content else { preconditionFailure("an unsorted scan returns records") }
    return ListResponse(entries: found.compactMap { Entry($0) }, next: page.next?["name"]?.string)
  }

  /// Answers a request of `list-C`: a query, or one inside `count` or `explain`.
  func answer(_ request: JSON, of collection: RecordCollection, for call: Call) throws -> [UInt8] {
    let (kind, json) = Query.unwrapping(request)
    let (records, collection) =
      if let position = json["at"], !position.isNull {
        try self.records(at: position, of: collection, for: call)
      } else { (try self.records(for: call), collection) }
    var query = try Query(json, of: collection)
    if kind == "count" { query.sort = [] }
    let plans = query.plans
    guard !plans.isEmpty else {
      throw FormError("the field \"after\" must be the value of \"next\" from the reply to the previous count")
    }
    do {
      let executor = try QueryExecutor(plans, in: records, onlyCounts: kind == "count")
      return try kind == "explain" ? executor.plan.json.utf8() : advance(executor, in: records, for: call).bytes()
    } catch let error as QueryExecutor.IncompleteIndex {
      throw RegistryFailure.incompleteIndex(of: error.range)
    }
  }

  /// Runs a query within the caller's share of this batch, and suspends the call if the page is not finished. A resumed call
  /// continues with its earlier executor. A call without a ``CallState`` cannot be suspended, so it runs to the end.
  private func advance(
    _ new: QueryExecutor, in records: DatabaseView, for call: Call, where isWanted: ((Value) -> Bool)? = nil
  ) throws -> QueryPage {
    var (executor, unlimited) = (call.state?.executor ?? new, Int.max)
    func slice(_ work: inout Int) throws -> QueryPage? {
      try executor.advance(
        in: records, work: &work, index: { try index(records.bee.version).map { ($0, try node.records.definition()) } },
        where: isWanted)
    }
    guard let page = try call.state == nil ? slice(&unlimited) : share(of: call.caller, slice) else {
      if let state = call.state, state.executor == nil { try keep(records, for: state) }
      // Only whole slices are kept. One that a missing block has interrupted would add some records to a sort twice.
      call.state?.executor = executor
      throw Wait.yield
    }
    return page
  }
}

extension RegistryFailure {
  /// Refuses a query whose answer would lack records.
  package static func incompleteIndex(of range: RecordRange) -> RegistryFailure {
    .refused(
      "The index \(range.index?.name ?? "") is not complete yet. If `registry-admin schema set` is "
        + "still running, wait for it to finish; otherwise run that command again", .indexIncomplete)
  }
}
