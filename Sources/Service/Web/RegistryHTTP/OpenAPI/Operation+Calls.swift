import HTTP
import JSON
import Registry

/// The operations of `POST /calls/METHOD`.
extension Operation {
  static func call(_ name: String, _ call: MethodCall, _ components: Components) -> Operation {
    var operation = Operation(name: name, summary: "Call the method \(name)", need: call.need)
    switch call {
    case .command:
      let (type, bytes) = ("application/octet-stream", JSONSchema.text.with("format", "binary"))
      operation.bodies = [(type, bytes)]
      operation.answer(.ok, "The output of the external command that handles this method.", bytes, type: type)
      return operation
    case .typed(let method): operation.describe(method, components)
    case .ofDefinition(let method): operation.describe(method, components)
    }
    if call.subject == .readingRecords { operation.answerUnconfirmed() }
    guard call.need != .read else { return operation }
    operation.take(.idempotencyKey)
    if call.storesRecords {
      operation.take(.prefer)
      operation.answer(
        .ok, "The stored records, if 'Prefer' asks for them.", components.storedRecords(collection(of: call)),
        headers: [.preferenceApplied, .replayed])
    }
    operation.answerWithTicket(components)
    let text =
      call.subject == .writingRecords
      ? "The write is signed and has taken effect. With 'wait=stored', it is only stored."
      : "The write is stored. With 'wait=signed', the write is signed and has taken effect."
    operation.answer(.noContent, text, headers: [.replayed])
    return operation
  }

  /// The collection of the records that a call stores; nil if they may be of any.
  private static func collection(of call: MethodCall) -> RecordCollection? {
    switch call {
    case .ofDefinition(.put(let collection)), .ofDefinition(.patch(let collection)): collection
    case .typed: .entries
    default: nil
    }
  }

  private mutating func describe(_ method: RegistryMethod, _ components: Components) {
    func schema(_ type: String, _ direction: TypeSchemas.Direction) -> JSON {
      TypeSchemas(direction, components, ofCallType: type).schema(type)
    }
    guard method.name != EntryQuery.method else {
      bodies = [(Self.jsonType, components.listRequest(isEntries: true))]
      return answer(
        .ok, "A page of entries, their count, or the query plan, depending on the request.",
        components.listAnswer(.entries, isEntries: true))
    }
    if case .type(let type) = method.widestRequest { bodies = [(Self.jsonType, schema(type, .request))] }
    switch method.reply {
    // The server unwraps the entry, and answers 404 if there is none.
    case .type("@registry/entry-result"): answer(.ok, "The entry.", components.record(.entries))
    case .type(let type): answer(.ok, "The reply.", schema(type, .answer))
    case .json: answer(.ok, "The reply.", components.anyObject)
    case .nothing: if method.need == .read { answer(.noContent, "The call has succeeded.") }
    }
  }

  private mutating func describe(_ method: DatabaseMethod, _ components: Components) {
    let request: JSON
    switch method {
    case .describe:
      return answer(.ok, "The definition of the database.", components.anyObject)
    case .write:
      summary = "Apply several changes, all or none"
      request = components.transaction
    case .outcome:
      request = components.ticket
      answerWithOutcome(components)
    case .put(let collection): request = components.newRecord(collection, hasKey: true)
    case .patch(let collection): request = components.patch(collection, hasKey: true)
    case .delete(let collection): request = components.key(collection, .request)
    case .get(let collection):
      request = components.key(collection, .request)
      answer(.ok, "The record.", components.record(collection))
    case .list(let collection):
      request = components.listRequest(isEntries: false, or: [components.feedRequest])
      let reply = components.listAnswer(collection, isEntries: false, or: [components.feedPage(collection)])
      answer(
        .ok, "A page of records, their count, the query plan, or a page of changes, depending on the request.", reply)
    case .program(let program):
      request = components.requests.schema(program.requestType)
      guard let type = program.replyType else { break }
      let reply = components.reply(program.operation, components.answers.schema(type))
      answer(
        .ok, "The reply of the program that carries out this operation. Not returned with 'wait=stored'.", reply,
        headers: [.replayed])
    }
    bodies = [(Self.jsonType, request)]
    switch method {
    case .patch, .write: bodies.append((JSONBody.mergePatchType, components.anyObject))
    default: break
    }
  }
}
