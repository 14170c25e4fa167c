import HTTP
import JSON
import Registry

/// The operations on the paths of records, and those that every database has beside its calls.
extension Operation {
  /// The names of the variables for a key in a path. The name of a field may have braces and slashes, so it is not used as
  /// it is.
  static func variables(of collection: RecordCollection) -> [String] {
    var names = UniqueNames()
    return collection.key.map { field in
      let name = UniqueNames.words(in: field.path).joined(separator: "_")
      return names.take(name.first?.isLetter == true ? name : "key_" + name)
    }
  }

  private init(_ name: String, _ summary: String, _ form: RecordForm) {
    self.init(name: name, tag: form.isEntries ? "entries" : form.collection.name, summary: summary)
  }

  private mutating func takeKey(of form: RecordForm, _ components: Components) {
    parameters += zip(Self.variables(of: form.collection), form.collection.key).map { name, field in
      var (schema, text) = (
        components.requests.parameter(field.type), "The value of the record's key field '\(field.path)'."
      )
      if schema["type"] == "string" { schema = schema.with("minLength", 1) }
      if field.holdsStrings, !form.isEntries {
        text += " URLs treat the path segments '.' and '..' specially, so write these two values as '=.' and '=..'."
      }
      return Self.parameter(name, in: "path", schema, text)
    }
  }

  static func list(_ form: RecordForm, _ components: Components) -> Operation {
    let name = form.isEntries ? "entries" : form.collection.name
    var operation = Operation("list \(name)", "List, count or search the records of \(name)", form)
    operation.take(.ifNoneMatch)
    operation.answer(
      .ok, "A page of records, unless 'only.count', 'only.plan' or 'only.values' asks for another answer.",
      components.listAnswer(form.collection, isEntries: form.isEntries, or: [components.distinctValues]),
      headers: [.tag, .link, .warning])
    operation.answerUnconfirmed()
    operation.answer(
      .notModified, "The database has not changed since the response whose ETag you sent in If-None-Match.",
      headers: [.tag])
    return operation
  }

  static func create(_ form: RecordForm, _ components: Components) -> Operation {
    let collection = form.collection
    var operation = Operation("create \(collection.name)", "Add a record, and let the node generate its key", form)
    operation.bodies = [(jsonType, components.newRecord(collection, hasKey: true))]
    // A key that is filled with the time can be that of another record.
    operation.answer(
      .ok, "The record has replaced an existing record.", components.record(collection), headers: [.tag, .location])
    operation.answer(.created, "The new record.", components.record(collection), headers: [.tag, .location])
    operation.answerWithTicket(components, headers: [.contentLocation])
    return operation
  }

  static func record(_ method: String, _ form: RecordForm, _ components: Components) -> Operation {
    let (collection, record) = (form.collection, components.record(form.collection))
    var operation = Operation("\(method.lowercased()) \(collection.name)", "Read a record", form)
    operation.takeKey(of: form, components)
    let headers: [Header] = [.tag, .preferenceApplied, .replayed]
    switch method {
    case "PUT":
      operation.summary = "Write a whole record"
      operation.take(.ifMatch, .ifNoneMatch, .idempotencyKey, .prefer)
      operation.bodies = [(jsonType, components.newRecord(collection, hasKey: false))]
      operation.answer(.ok, "The record has replaced an existing record.", record, headers: headers)
      operation.answer(.created, "The record is new.", record, headers: headers)
      operation.answerWithTicket(components)
    case "PATCH":
      operation.summary = "Change some fields of a record"
      operation.take(.ifMatch, .idempotencyKey, .prefer)
      operation.bodies = [
        (jsonType, components.patch(collection, hasKey: false)), (JSONBody.mergePatchType, components.anyObject),
      ]
      operation.answer(.ok, "The patched record, if 'Prefer' asks for it.", record, headers: headers)
      operation.answerWithTicket(components)
      operation.answer(.noContent, "The patch has taken effect.", headers: [.replayed])
    case "DELETE":
      operation.summary = "Delete a record"
      operation.take(.ifMatch, .idempotencyKey)
      operation.answerWithTicket(components)
      operation.answer(.noContent, "The record is deleted.", headers: [.replayed])
    default:
      operation.take(.ifNoneMatch)
      operation.answer(.ok, "The record.", record, headers: [.tag])
      operation.answerUnconfirmed()
      operation.answer(.notModified, "The record has not changed.", headers: [.tag])
    }
    return operation
  }

  static func history(_ form: RecordForm, _ components: Components) -> Operation {
    var operation = Operation("get \(form.collection.name) history", "List the changes of a record", form)
    operation.takeKey(of: form, components)
    operation.answer(.ok, "The changes, the newest first.", components.history(form.collection))
    operation.answerUnconfirmed()
    return operation
  }

  static func drive(_ components: Components) -> Operation {
    var operation = Operation(name: "list drive files", tag: "entries", summary: "List the files of an entry's drive")
    operation.parameters = [parameter("key", in: "path", TypeSchemas.key(.request), "The driveKey of an entry.")]
    let (text, count) = (JSONSchema.text, JSONSchema.count)
    let file = components.named("drive file") {
      JSONSchema.object([("path", text), ("size", count), ("link", text)], required: ["path"])
    }
    let page = components.named("drive file page") {
      JSONSchema.object(
        [("version", count), ("files", JSONSchema.array(file)), ("next", text)], required: ["version", "files"])
    }
    operation.answer(.ok, "A page of files.", page)
    operation.answerUnconfirmed()
    return operation
  }

  static var changes: Operation {
    var operation = Operation(name: "follow changes", summary: "Follow the changes of records as they happen")
    operation.take(.lastEventID)
    operation.answer(
      .ok,
      "An endless stream of server-sent events. Each event has a change "
        + "as JSON in 'data', and its position in 'id'. "
        + "Changes arrive once they are signed, unless 'consistency' is 'local'.",
      JSONSchema.text, type: Router.eventStream.fields["Content-Type"] ?? "")
    return operation
  }

  static func document(_ name: String, _ summary: String, _ components: Components) -> Operation {
    var operation = Operation(name: name, summary: summary)
    operation.answer(.ok, "The document.", components.anyObject)
    return operation
  }

  static func outcome(_ components: Components) -> Operation {
    var operation = Operation(
      name: "get outcome", summary: "Wait until a write is signed, and report whether it took effect")
    operation.parameters = [
      parameter("writer", in: "path", TypeSchemas.key(.request), "The field 'writer' of the ticket."),
      parameter("length", in: "path", JSONSchema.count.with("minimum", 1), "The field 'length' of the ticket."),
    ]
    operation.answerWithOutcome(components)
    return operation
  }

  mutating func answerWithOutcome(_ components: Components) {
    let outcome = components.named("write outcome") {
      JSONSchema.object([
        (
          "reply",
          JSONSchema.anything.described(
            "The reply of the program that carried out the operation, or the records that the write stored.")
        )
      ])
    }
    answer(.ok, "The write has taken effect.", outcome)
  }

  mutating func answerWithTicket(_ components: Components, headers: [Header] = []) {
    answer(
      .accepted,
      "The write is stored, so do not send it again. But it is not signed yet, and may still be refused when its order "
        + "becomes final. Use the ticket to ask for its outcome. In rare cases the body is {}, without a ticket.",
      components.ticket,
      headers: [.location, .link, .expectedOutcome] + headers)
  }

  /// Adds the answer that a read of records gets in place of its 200 if the node has no majority.
  mutating func answerUnconfirmed() {
    guard let place = answers.firstIndex(where: { $0.status == .ok }) else { return }
    let text =
      "The same as 200, but from this node's own state, which no majority has confirmed. It may be out of date."
    answers.insert((.nonAuthoritative, answers[place].response.with("description", .string(text))), at: place + 1)
  }
}
