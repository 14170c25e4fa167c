import ByteCoding
import JSON
import Registry

/// The parameters of queries. ``Resource`` says which ones a route takes; this file says what they hold.
extension Components {
  func queryParameters(of resource: Resource, method: String, writes: Bool) -> [JSON] {
    guard let known = resource.parameterNames(method: method) else { return [] }
    let fields = resource.filters(method: method)
    // `/entries` also counts some of its filters among the known names.
    let options = known.filter { name in
      RecordSelection.parameters.contains(name) || !fields.contains { $0.path.isExactly(name) }
    }
    // The server takes either of these two, but not both. `wait` is meant for writes, and `consistency` for reads.
    var parameters = options.filter { $0 != (writes ? Resource.consistency : "wait") }.map { name -> JSON in
      let (schema, text) = meaning(of: name, in: resource)
      return Operation.parameter(name, in: "query", schema, text)
    }
    for field in fields {
      let schema = requests.parameter(field.type)
      // `eq.FIELD` is needed only where the plain name means something else. In the functions of openapi-python-client,
      // `params` and `headers` are local variables, which would be sent as the filter.
      let isTaken = (RecordSelection.parameters + ["_", "params", "headers"]).containsExactly(field.path)
      let exact = isTaken ? "eq." + field.path : field.path
      parameters.append(Operation.parameter(exact, in: "query", schema, "\(field.path) = this value"))
      // Generators drop punctuation from names, so `lt.#` would collide with the parameter `lt`.
      guard field.path.contains(where: { $0.isLetter || $0.isNumber }) else { continue }
      for comparison in Criterion.Comparison.allCases
      where comparison != .eq && RecordSelection.comparisons.contains(comparison.rawValue) {
        let (name, text) = ("\(comparison.rawValue).\(field.path)", "\(field.path) \(comparison.sign) this value")
        parameters.append(Operation.parameter(name, in: "query", schema, text))
      }
    }
    // With a field `id` and a struct `gt` that has an `id`, two filters have one name.
    var seen: Set<JSON?> = []
    return parameters.filter { seen.insert($0["name"]).inserted }
  }

  private var consistency: JSON { named("read consistency") { JSONSchema.choice(Consistency.all.map(\.description)) } }

  /// The text is empty for a parameter that this table lacks, which a test notices.
  private func meaning(of name: String, in resource: Resource) -> (schema: JSON, text: String) {
    let (text, flag, count) = (JSONSchema.text, JSONSchema.flag, JSONSchema.count)
    if case .list(let form) = resource, let found = meaning(of: name, inListOf: form) { return found }
    return switch name {
    case "wait":
      (
        named("wait until") { JSONSchema.choice(WriteWait.all.map(\.description)) },
        "When to answer a write of records. 'auto' answers when the write is signed, or with 202 if no majority signs it; "
          + "it is the default unless the node's settings name another. 'stored' answers once this node has stored "
          + "the write. 'signed' waits for the signatures, and fails if they do not come."
      )
    case Resource.consistency where resource.isFeed:
      (
        consistency,
        "Which changes to send. By default, changes are sent once they are signed; with 'local', as soon as this node has them."
      )
    case Resource.consistency:
      (
        consistency,
        "Which state a read of records shows. 'current' is a fresh state, or else this node's own with the status 203; "
          + "it is the default unless the node's settings name another. 'local' has all writes that this node has, "
          + "'signed' only the signed ones, and 'fresh' every write that was signed before the read began."
      )
    case "limit":
      (
        count,
        "The maximum number of items in a page: \(Query.defaultLimit) by default, and up to \(Query.maximumLimit)."
      )
    case "after": (text, "The value of 'next' from the previous page.")
    case "before": (count, "The value of 'next' from the previous page.")
    case "versions": (flag, "Also include the changes of model versions, branches and tags. Only for a registry.")
    case "since":
      (
        text,
        "The position after which the feed begins. Pass the id of an event, the ETag "
          + "of a list response, '0' for the beginning, or 'now'."
      )
    case "collection": (text, "Only the changes of this collection.")
    case "prefix": (text, "Only the records whose key begins with this text.")
    default: (text, "")
    }
  }

  private func meaning(of name: String, inListOf form: RecordForm) -> (schema: JSON, text: String)? {
    let (text, flag) = (JSONSchema.text, JSONSchema.flag)
    let collection = form.extendedCollection ?? form.collection
    // Not an enum, since generators fail on names that differ only in signs or in case.
    func example(_ names: [String]) -> JSON {
      names.isEmpty ? text : text.with("examples", .array(names.map { .string($0) }))
    }
    return switch name {
    case _ where RecordSelection.comparisons.contains(name):
      (
        text,
        "A JSON object that gives a bound for each of some fields. Selects the records that meet every bound: "
          + "'eq' means equal to the bound, 'gt' greater, 'gte' at least, 'lt' less, and 'lte' at most."
      )
    case "index": (example(collection.indexes.map(\.name)), "The index to read; by default the one that fits best.")
    case "search": (text, "Words that a record must contain (case-insensitive).")
    case "after":
      (
        text,
        "The value of 'next' from the previous page\(form.isEntries ? ": a name, or an object" : ",") as JSON text."
      )
    case "reverse": (flag, "List the records in reverse order.")
    case "at":
      (
        text,
        "Read the database as it was at the time of an earlier list response, whose ETag "
          + "you pass here. This keeps the pages of a list consistent."
      )
    case "only.where": (text, "Conditions such as 'count>=2 and item=tea'.")
    case "only.count": (flag, "Answer with the number of records.")
    case "only.plan": (flag, "Answer with the query plan, which shows how the records would be found.")
    case "only.values":
      (
        example(([collection.key] + collection.indexes.map(\.key)).map(\.[0].path)),
        "Answer with the distinct values of this field, which must be the first field of the key or of an index."
      )
    case "by.field": (example(collection.fields.map(\.path)), "Sort by this field.")
    case "by.change": (flag, "Sort the records by when they were last changed, the newest first.")
    default: nil
    }
  }
}

extension Resource {
  fileprivate var isFeed: Bool { if case .changes = self { true } else { false } }
}
