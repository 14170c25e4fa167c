import ByteCoding
import CompactEncoding
import Definitions
import HyperDB
import IndexEncoder
import JSON
import SchemaJSON
import Tables
import ToolKit

/// The ``Query`` that the arguments of `find`, `count` and `scan` spell, and the way to its records.
struct Selection {
  let entry: SpecificationEntry
  private let reading: Reading
  private let opened: OpenView
  private var plan: QueryPlan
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
    plan = try opened.read {
      guard let plan = try plans.first(where: { try reading.isComplete($0.range) }) else {
        throw reading.incomplete(entry)
      }
      return plan
    }
  }

  private var name: String { mapped == .none ? plan.range.name : entry.name }
  private var bounds: Bounds<Value> { mapped ?? plan.range.bounds }
  private var isExact: Bool {
    mapped == .none ? plan.isExact : plan.query.conditions.isEmpty && plan.query.search == nil
  }

  func explain() throws {
    let output = Output.standard()
    var object = plan.json.object ?? .init()
    if mapped != .none { object["index"] = .string(entry.definition.name) }
    try output.line(.object(object))
    try output.flush()
  }

  func count() throws -> Int {
    let count = try opened.read {
      guard !isExact else {
        return try bounds == Bounds()
          ? reading.state.count(name, of: reading.database) : reading.database.count(name, bounds)
      }
      var (records, count) = (try reading.database.find(name, bounds), 0)
      while let record = try records.next() { if plan.query.wants(record) { count += 1 } }
      return count
    }
    if count == 0 { explainEmptiness() }
    return count
  }

  func forEach(_ body: (Value) throws -> Void) throws {
    let (query, sorts) = (plan.query, plan.sortsInMemory || mapped != .none && !plan.query.sort.isEmpty)
    var records = try opened.read {
      try reading.database.find(name, bounds, reverse: query.reverse, limit: isExact && !sorts ? query.limit : nil)
    }
    var (top, foundCount) = (TopRecords(query), 0)
    // Counted while reading, so that a peer is asked for no more than is needed.
    func next() throws -> Value? {
      while sorts || foundCount < query.limit, let record = try records.next() {
        guard query.wants(record) else { continue }
        foundCount += 1
        return record
      }
      return .none
    }
    try opened.forEach(next) { if sorts { top.add($0) } else { try body($0) } }
    try top.finish().records.forEach(body)
    if foundCount == 0 { explainEmptiness() }
  }

  private func explainEmptiness() {
    guard let doubtful else { return }
    Messages.warning(
      "\(doubtful) was taken for a value of the key; --where compares other fields, and names them if you mistype one")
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
    var count: UInt64 = 0
    try forEach { record in
      count += 1
      try table?.write(specification.types.json(record, entry.structure, options)) ?? writer.write(record)
    }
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
