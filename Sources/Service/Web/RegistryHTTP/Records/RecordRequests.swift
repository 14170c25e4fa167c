import CompactEncoding
import HTTP
import JSON
import Registry
import RegistryNode

/// The requests about one record. The metrics count each as the method that does the same.
struct RecordRequests: Sendable {
  let form: RecordForm
  let key: Value
  let request: HTTPRequest
  let right: RegistryRights.Need
  let options: HTTPCallOptions

  private var collection: RecordCollection { form.collection }
  private var missing: RegistryFailure { .refused("there is no \(form.name(key))", code: form.missingCode) }

  func step() throws -> Step {
    switch request.method {
    case "PUT": return try write(form.change(.put, request, key: key))
    case "PATCH": return try write(form.change(.patch, request, key: key))
    case "DELETE": return try write(Change(.delete, collection, key))
    default: return get().reading(options.consistency)
    }
  }

  /// Adds a record whose key the node fills in.
  static func post(
    _ form: RecordForm, _ request: HTTPRequest, right: RegistryRights.Need, options: HTTPCallOptions
  ) throws -> Step {
    let json = try JSONBody.parse(request, isFlat: false)
    guard !options.call.countsOnce, form.collection.key.contains(where: { json[$0.path]?.isNull != false }) else {
      throw Refusal.badRequest(
        "POST generates a new key each time, so it accepts neither a record with a complete key "
          + "nor an Idempotency-Key; use PUT to choose the key, or to retry safely")
    }
    let change = try Change(.put, json, in: form.collection, RecordForm.stamp)
    return try Self(form: form, key: change.value, request: request, right: right, options: options).write(change)
  }

  private func get() -> Step {
    .read("get-\(collection.name)") { service in
      guard let record = try service.records(options.consistency).get(collection, key) else { throw Refusal(missing) }
      let tag = try form.tag(record)
      guard !EntityTag.isKnown(tag, to: request.fields) else { return HTTPResponse(.notModified, ["ETag": tag]) }
      return .json(try collection.json(record), .ok, ["ETag": tag])
    }
  }

  /// Whether the record existed before the write. Set and read on the same thread.
  private final class Before: @unchecked Sendable {
    var exists = true
  }

  private func write(_ change: Change) throws -> Step {
    let isPut = change.kind == .put
    let (size, limit) = (
      change.kind != .delete ? try collection.bytes(change.value).count : 0, RegistryService.maximumOperationSize
    )
    guard size <= limit else {
      throw Refusal(.tooLarge, "TOO_LARGE", "The request has \(size) bytes, more than the limit of \(limit)")
    }
    let (before, ensures) = (Before(), isPut && form.isEntries)
    let method = "\(ensures ? "ensure" : change.kind.rawValue)-\(collection.name)"
    var call = RegistryService.Call(named: method, right: right) { batch in
      guard try batch.isNew(meaning(of: change)) else {
        before.exists = !batch.wasMissing
        if batch.wasMissing { _ = try checkConditions(nil) }
        guard isPut || before.exists else { throw missing }
        return
      }
      let found = try batch.record(of: collection, key: key)
      before.exists = found != nil
      var decided = change
      // What holds here and now must still hold at the place of the write in the common order. Under `/entries`, the condition
      // stays out of the log if the client does not wait, or nobody else writes, so that a workshop node can read the log.
      if try checkConditions(found), !form.isEntries || change.kind == .patch || options.waits && !batch.isOnlyMember {
        decided.condition = found.map { .unchanged($0) } ?? .absent
      }
      guard isPut || found != nil || batch.mustStore else { throw missing }
      if ensures, decided.condition == nil, !batch.mustPutEqual,
        try found.map({ try collection.bytes($0) }) == collection.bytes(change.value)
      {
        return
      }
      batch.wasMissing = isPut && found == nil
      // A put that does not wait is answered with its record, not with a ticket.
      if isPut, !options.waits { batch.declineRecords() }
      try batch.append([decided])
    }
    // The record of a put is known here, unless the put is a repeat and the node fills in fields.
    let isKnown = isPut && (collection.fills.isEmpty || !options.call.countsOnce)
    call.prefersRecords = options.prefersRecords && (change.kind == .patch || isPut && !isKnown)
    func response(_ record: Value, isAsStored: Bool) throws -> HTTPResponse {
      var fields: HTTPFields = ["ETag": try form.tag(record)]
      if request.method == "POST" { fields["Location"] = try form.path(of: record) }
      if options.prefersRecords, isAsStored { fields["Preference-Applied"] = HTTPCallOptions.representation }
      return .json(try collection.json(record), before.exists ? .ok : .created, fields)
    }
    var answer = WriteAnswer(options: options)
    if request.method == "POST" { answer.recordPath = try form.path(of: change.value) }
    answer.replied = {
      guard options.prefersRecords, let json = $0["records"]?[0], !json.isNull else { return nil }
      // The schema may have gained a field since the request was read. The tag is not known then.
      guard let record = try? collection.record(json) else { return .json(json, before.exists ? .ok : .created) }
      return try response(record, isAsStored: true)
    }
    answer.explain = {
      if change.kind == .patch { return JSONBody.isMergePatch(request) ? $0.ofMergePatch : $0 }
      guard FailureCode($0.code) == .conditionFailed else { return $0 }
      return Refusal(
        .preconditionFailed, "PRECONDITION_FAILED",
        "the record \(form.name(key)) was changed by another write in the meantime")
    }
    return answer.step(call) { try isPut ? response(change.value, isAsStored: isKnown) : HTTPResponse(.noContent) }
  }

  /// The change with `If-Match` and `If-None-Match`, however they are spelled.
  private func meaning(of change: Change) -> WriteRequest {
    let text = ["If-Match", "If-None-Match"].compactMap { name in
      request.fields[name].map { name + ":" + HTTPFields.items($0).map(EntityTag.bare).sorted().joined(separator: ",") }
    }.joined(separator: ";")
    guard change.kind == .put, text == "If-None-Match:*" else { return .changes([change], precondition: text) }
    var change = change
    change.condition = .absent
    return .changes([change])
  }

  /// Checks `If-Match` and `If-None-Match`.
  ///
  /// - Returns: whether the request has one of them.
  private func checkConditions(_ record: Value?) throws -> Bool {
    let (wanted, unwanted) = (request.fields["If-Match"], request.fields["If-None-Match"])
    guard wanted != nil || unwanted != nil else { return false }
    let (tag, name) = (try record.map { try form.tag($0) }, form.name(key))
    if let wanted, !(tag.map { EntityTag.isNamed($0, in: wanted) } ?? false) {
      throw RegistryFailure.refused(
        tag.map { "the \(name) has changed; its ETag is now \($0)" } ?? "there is no \(name)",
        .preconditionFailed)
    }
    if let unwanted, let tag, EntityTag.isNamed(tag, in: unwanted) {
      throw RegistryFailure.refused(
        "the \(name) already exists and matches If-None-Match, so it was not changed", .preconditionFailed)
    }
    return true
  }
}
