import JSON
import Registry

/// The schemas of queries, pages and changes.
extension Components {
  /// The answers to a list: a page of records, or what a ``ListKind`` asks for.
  ///
  /// - Parameters:
  ///   - isEntries: whether the list has the released form of a registry's entries.
  ///   - more: the further answers that the route has.
  func listAnswer(_ collection: RecordCollection, isEntries: Bool, or more: [JSON] = []) -> JSON {
    let member = isEntries ? "entries" : "records"
    let page = named("\(isEntries ? "entries" : collection.name) page") { [self] in
      let next = isEntries ? JSONSchema.either([JSONSchema.text, cursor]) : cursor
      return JSONSchema.object([(member, JSONSchema.array(record(collection))), ("next", next)], required: [member])
        .described("More pages follow as long as 'next' is present.")
    }
    let count = named("record count") { [self] in
      JSONSchema.object([("count", JSONSchema.count), ("next", cursor)], required: ["count"])
        .described("If 'next' is present, the count is partial: add up the counts of all pages.")
    }
    let plan = named("query plan") {
      let (flag, texts) = (JSONSchema.flag, JSONSchema.array(JSONSchema.text))
      let members = [
        ("index", JSONSchema.orNull(JSONSchema.text)), ("readsAll", flag), ("range", texts), ("checks", texts),
        ("searches", flag), ("sortsInMemory", flag),
      ]
      return JSONSchema.object(members, required: members.map(\.0))
    }
    return JSONSchema.either([page, count, plan] + more)
  }

  var distinctValues: JSON {
    named("distinct values") { [self] in
      JSONSchema.object([("values", JSONSchema.array(JSONSchema.anything)), ("next", cursor)], required: ["values"])
    }
  }

  /// The requests of a call that lists: a query, alone or as the member `count` or `explain`.
  func listRequest(isEntries: Bool, or more: [JSON] = []) -> JSON {
    let subject = isEntries ? "entries query" : "record query"
    let query = named(subject) { [self] in
      let names = (isEntries ? EntryQuery.filters : []) + Query.members
      return JSONSchema.closedObject(names.map { ($0, JSONSchema.orNull(queryMember($0, isEntries: isEntries))) })
    }
    let wrapped = ["count", "explain"].map { kind in
      named("\(kind) \(subject)") { JSONSchema.closedObject([(kind, query)], required: [kind]) }
    }
    return JSONSchema.either([query] + wrapped + more)
  }

  /// The request of `list-C` that asks for changes.
  var feedRequest: JSON {
    named("feed request") {
      JSONSchema.closedObject(Query.feedMembers.map { ($0, JSONSchema.text) }, required: ["since"])
        .described(
          "Requests the signed changes after 'since', which is a position, '0' or 'now'. If "
            + "there are no changes yet, the node waits a while before it answers.")
    }
  }

  func feedPage(_ collection: RecordCollection) -> JSON {
    named("\(collection.name) feed page") { [self] in
      JSONSchema.object(
        [("changes", JSONSchema.array(change(collection))), ("next", feedRequest)], required: ["changes", "next"])
    }
  }

  func history(_ collection: RecordCollection) -> JSON {
    named("\(collection.name) history") { [self] in
      let members = [
        ("changes", JSONSchema.array(change(collection))),
        ("next", JSONSchema.count.described("Pass this value as 'before' to get older changes.")),
        (
          "historyStart",
          JSONSchema.count.described(
            "The block of the view from which the history is complete. A compaction has "
              + "deleted the record's earlier changes, except the last one.")
        ),
      ]
      return JSONSchema.object(members, required: ["changes"])
    }
  }

  /// A change in a history or in a page of the feed.
  private func change(_ collection: RecordCollection) -> JSON {
    named("\(collection.name) change") { [self] in
      // In a registry, `versions` adds the changes of versions and branches.
      let values = [record(collection), key(collection, .answer)] + (definition.isRegistry ? [anyObject] : [])
      let members: [(String, JSON)] = [
        ("op", named("change kind") { JSONSchema.choice(["put", "del", "truncate"]) }), ("seq", JSONSchema.count),
        ("collection", JSONSchema.text), ("value", JSONSchema.either(values)), ("unchanged", JSONSchema.flag),
        ("writer", TypeSchemas.key(.answer)), ("nodeName", JSONSchema.text), ("position", JSONSchema.text),
        ("length", JSONSchema.count),
      ]
      return JSONSchema.object(members, required: ["op"]).described(
        "One change. If 'op' is 'put', 'value' is the record; if 'op' is 'del', 'value' is the record's key. "
          + "The op 'truncate' occurs only in the change feed, and comes with the field 'length'.")
    }
  }

  private var cursor: JSON {
    named("page cursor") {
      ["type": "object", "description": "Pass this value unchanged as 'after' to get the next page."]
    }
  }

  private func queryMember(_ name: String, isEntries: Bool) -> JSON {
    switch name {
    case _ where RecordSelection.comparisons.contains(name): anyObject
    case "after": isEntries ? JSONSchema.either([JSONSchema.text, cursor]) : cursor
    case "limit": JSONSchema.count
    case "reverse": JSONSchema.flag
    case "driveKey": TypeSchemas.key(.request)
    case "sort": JSONSchema.either([JSONSchema.text, JSONSchema.array(JSONSchema.text)])
    case "where":
      JSONSchema.either([
        JSONSchema.text, JSONSchema.array(JSONSchema.either([JSONSchema.text, JSONSchema.array(JSONSchema.anything)])),
      ])
    default: JSONSchema.text
    }
  }
}
