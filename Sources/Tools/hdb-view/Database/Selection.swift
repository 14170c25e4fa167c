import ByteCoding
import CompactEncoding
import Definitions
import HyperDB
import IndexEncoder
import JSON
import QueryExecutor
import SchemaJSON
import Tables
import ToolKit

/// The ``Query`` that the arguments of `find`, `count` and `scan` spell, and the way to its records.
struct Selection {
  let entry: SpecificationEntry
  private let reading: Reading
  private let opened: OpenView
  private let executor: QueryExecutor
  /// The bounds in an index with a function, of which plans know nothing.
  private var mapped: Bounds<Value>?
  /// A term that was taken for a value of the key, and looks like a condition.
  private var doubtful: String?

  /// - Parameter complete: adds what other options say.
  init(
    _ entry: SpecificationEntry, _ terms: [String], _ bounds: BoundOptions, _ conditions: [String], _ reading: Reading,
    _ opened: OpenView, complete: (inout Query) throws -> Void
  ) throws {
    (self.entry, self.reading, self.opened) = (entry, reading, opened)
    let collection = try reading.specification.records(of: entry)
    var query = Query(collection)
    func condition(_ term: String) -> (field: RecordCollection.Field, text: String)? {
      guard let sign = term.firstIndex(of: "="), let field = try? collection.field(String(term[..<sign])) else {
        return nil
      }
      return (field, String(term[sign...].dropFirst()))
    }
    func namesOtherField(_ term: String) -> Bool {
      condition(term).map { found in !entry.key.contains { $0.path == found.field.path } } == true
    }
    // The value of a key may itself look like a condition, as the name `type=x` does. It is a value if a record has it.
    let literals = try ([terms] + bounds.all.map { terms + $0.terms }).filter { words in
      guard words.contains(where: namesOtherField), let key = try? entry.query(entry.tuple([], words)) else {
        return false
      }
      return try opened.read { try reading.database.findOne(entry.name, .exactly(key)) != nil }
    }.joined().filter(namesOtherField)
    func named(_ term: String) -> (field: RecordCollection.Field, text: String)? {
      literals.containsExactly(term) ? nil : condition(term)
    }
    func value(_ field: RecordCollection.Field, _ text: String) throws -> Value {
      if entry.key.contains(where: { $0.path == field.path }), !text.isEmpty {
        return try reading.specification.types.value(text, field.type, field.path)
      }
      return try collection.condition(field, .eq, text.isEmpty ? .null : collection.json(text, for: field)).value
    }
    func values(_ terms: some Sequence<SpecificationEntry.Term>) throws -> FieldValues {
      try terms.map { (try collection.field($0.field.path ?? ""), $0.value) }
    }
    // Values without names, and bounds of several fields, follow the key.
    let followsKey =
      terms.contains { named($0) == nil } || bounds.all.contains { $0.terms.count > 1 || named($0.terms[0]) == nil }
    let isMapped = entry.definition.index != nil && collection.index(entry.name) == nil
    let ofKey = terms.filter { term in
      (followsKey || isMapped) && (named(term) == nil || !namesOtherField(term))
    }
    doubtful = ofKey.first { named($0) == nil && $0.dropFirst().contains(where: "=<>".contains) && !isMapped }
    do {
      if isMapped {
        mapped = try bounds.bounds(entry, ofKey)
      } else {
        let equal = try entry.tuple([], ofKey)
        query.bound(.eq, try values(equal))
        for (comparison, terms) in bounds.all {
          let given =
            try followsKey
            ? values(entry.tuple(equal, terms).dropFirst(equal.count))
            : terms.compactMap(named).map { ($0, try value($0, $1)) }
          query.bound(comparison, given)
        }
        query.index = entry.definition.index.flatMap { _ in collection.index(entry.name) }
      }
      query.bound(.eq, try terms.filter { !ofKey.contains($0) }.compactMap(named).map { ($0, try value($0, $1)) })
      for text in conditions { query.conditions += try collection.conditions(typed: text) }
      try complete(&query)
      try query.requirePlan()
    } catch let error as FormError {
      throw ToolError(.usage, "\(error)")
    }
    query.warnings.forEach(Messages.warning)
    // The indexes of another program may lack records.
    let keepsToEntry = followsKey || isMapped || !reading.specification.isOfNode
    let plans = query.plans.filter { !keepsToEntry || $0.range.index?.fullName == query.index?.fullName }
    guard !plans.isEmpty else { throw reading.incomplete(entry) }
    executor = try opened.read {
      do { return try QueryExecutor(plans, in: reading.view) } catch is QueryExecutor.IncompleteIndex {
        throw reading.incomplete(entry)
      }
    }
  }

  private var plan: QueryPlan { executor.plan }

  private var cursor: QueryExecutor.Cursor {
    .init(executor, in: reading.database, mapped: mapped.map { (entry.name, $0) }, index: reading.queryIndex)
  }

  func explain() throws {
    let output = Output.standard()
    var object = plan.json.object ?? .init()
    if mapped != .none { object["index"] = .string(entry.definition.name) }
    try output.line(.object(object))
    try output.flush()
  }

  func count() throws -> Int {
    let count = try opened.read { try cursor.count { try reading.state.count($0, of: reading.database) } }
    if count == 0 { try refuseMistakenKey() }
    return count
  }

  private func refuseMistakenKey() throws(ToolError) {
    guard let doubtful else { return }
    throw ToolError(
      .usage, "the argument \(doubtful) looks like a condition, but names no field, and no record has that key",
      hint: "use --where to filter by a field, or to search for such a key")
  }
}

extension Selection {
  /// Prints the records, and returns their number.
  func write(_ list: ListOptions, _ options: OutputOptions) throws -> UInt64 {
    guard !list.csv || !options.json else { throw ToolError(.usage, "only one of --csv and --json can be given") }
    guard list.csv || !list.isExact else { throw ToolError(.usage, "--exact needs --csv") }
    let (specification, types) = (reading.specification, plan.query.collection.types)
    let table =
      try list.csv
      ? TableWriter(
        RequestField.all(of: entry.structure, types)
          ?? specification.types.members(of: entry.structure).map { RequestField(name: $0) },
        of: plan.query.collection, isExact: list.isExact) : nil
    let writer = RecordWriter(entry, specification, options)
    // The CSV writer takes the values that --json prints.
    var stable = options
    stable.json = true
    var (cursor, count) = (cursor, UInt64(0))
    try opened.forEach({ try cursor.next() }) { record in
      count += 1
      try table?.write(specification.types.json(record, entry.structure, stable)) ?? writer.write(record)
    }
    if count == 0 { try refuseMistakenKey() }
    try writer.end()
    return count
  }
}

extension Query {
  mutating func add(_ filter: RegistryFilter) throws {
    search = filter.texts?.first
    for condition in filter.conditions.dropFirst() {
      bound(.eq, [(try collection.field(condition.field), condition.value)])
    }
  }

  mutating func add(_ order: OrderOptions, _ list: ListOptions) throws {
    (limit, reverse, sort) = (order.limit ?? .max, order.reverse, try list.fields(of: collection))
  }
}
