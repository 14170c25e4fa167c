import ByteCoding
import GraphDrawing
import HypercoreCrypto
import JSON
import Registry
import ToolKit

/// An operation as words for people: what it does, to which record, and the values.
///
/// Operations that only carry others, such as a transaction or a write with an idempotency key, appear as the changes that
/// they carry. So a patch reads the same, however it was sent.
struct OperationText {
  /// One change of a record, or an operation that carries no others.
  private struct Step {
    let name: String
    var record: RecordText
    /// The condition of a change, which comes before its fields.
    var condition: String?
    /// The record that the change expects to find.
    var expected: RecordText?
    /// The whole request, if `record` has only its gist.
    var request: RecordText?

    func text(_ extent: RecordText.Extent) -> String {
      let record = extent == .whole ? request ?? record : record
      var words = [name, record.keyText(extent)]
      if extent != .key { words += [condition ?? "", record.fieldsText(extent)] }
      if extent == .whole, let expected { words.append("(expects \(expected.text(.whole)))") }
      return words.filter { !$0.isEmpty }.joined(separator: " ")
    }
  }

  /// No line has room for more changes than these.
  private static let listedCount = 32

  private let definition: Definition?
  private let names: NodeNames
  /// Why the steps were written, such as `repair 5f0c3a1e`.
  private var purpose: String?
  private var steps: [Step] = []
  /// The number of a transaction's changes that the request leaves out.
  private var otherCount = 0
  /// The number of independent writes that share the log entry, as those of a load with ids do.
  private var writeCount = 1

  init(_ operation: ShownOperation, _ names: NodeNames) {
    definition = operation.definition
    self.names = names
    add(operation.name, operation.request)
  }

  /// The operation for a reader who knows its record, beginning with the fields in which another write of it differs.
  func contrasted(with other: OperationText?) -> OperationText {
    guard steps.count == 1 else { return self }
    var result = self
    result.steps[0].record = steps[0].record.contrasted(with: other?.steps.count == 1 ? other?.steps[0].record : nil)
    return result
  }

  /// One line, which may be cut at any place. Of several changes, the line names only the records.
  var summary: String {
    guard steps.count > 1 else { return heading(and: steps.first?.text(.summary)) }
    var list: [String] = []
    for (number, step) in steps.prefix(Self.listedCount).enumerated() {
      let key = step.record.keyText(.key)
      let repeatsName = number > 0 && step.name == steps[number - 1].name && !key.isEmpty
      list.append(repeatsName ? key : step.text(key.isEmpty ? .summary : .key))
    }
    if steps.count > Self.listedCount { list.append("and \(steps.count - Self.listedCount) more") }
    return heading(and: list.joined(separator: ", "))
  }

  /// All values, with a line for each change.
  var wholeLines: [String] {
    guard steps.count > 1 else { return [heading(and: steps.first?.text(.whole))] }
    return [heading(and: nil) + ":"] + steps.map { $0.text(.whole) }
  }

  private func heading(and rest: String?) -> String {
    let count = steps.count + otherCount
    var size = count > 1 ? "\(count) changes" : nil
    if writeCount > 1 { size = "\(writeCount) writes" }
    if otherCount > 0 { size = "\(steps.count) of \(count) changes" }
    return [purpose, size, rest].compactMap { $0 }.joined(separator: ": ")
  }

  private mutating func add(_ name: String, _ request: JSON) {
    guard let definition else { return addPlain(name, request) }
    if let common = DatabaseOperation.Common.allCases.first(where: { $0.name == name }) {
      return add(common, request)
    }
    if definition.programs.contains(where: { $0.operation == name }) { return addPlain(name, request) }
    let parts = name.split(separator: "-", maxSplits: 1).map(String.init)
    if parts.count == 2, let kind = Change.Kind(rawValue: parts[0]),
      definition.presentOrDroppedCollection(parts[1]) != nil
    {
      return steps.append(step(kind, parts[1], request))
    }
    if !addCarried(by: request) { addModelOperation(name, request) }
  }

  private mutating func add(_ operation: DatabaseOperation.Common, _ request: JSON) {
    let name = operation.name
    let countBefore = steps.count
    switch operation {
    case .write, .edit, .mergeEdit:
      for change in request["changes"]?.array ?? [] { add(change: change) }
      otherCount += Int(request["otherChanges"]?.double ?? 0)
    case .once:
      writeCount = request["writes"]?.array?.count ?? 1
      for write in request["writes"]?.array ?? [] {
        for part in write["operations"]?.array ?? [] { addCarried(by: part) }
      }
    case .resolve:
      let id = (request["dismiss"] ?? request["repairs"])?.string ?? ""
      purpose = (request["dismiss"] == .none ? "repair " : "dismiss ") + BriefText.shortKey(id)
      addCarried(by: request)
      return
    case .configure:
      let words = [request["action"], request["setting"]].compactMap { $0?.string }
      purpose = SafeText.line(([name] + words).joined(separator: " "))
      addCarried(by: request)
      return
    case .addWriter, .addPlainWriter, .removeWriter:
      addPlain(name, writer(request["key"]))
    case .replaceIndexers:
      purpose = ([name] + (request["indexers"]?.array ?? []).compactMap { writer($0).string }).joined(separator: " ")
      return
    case .rewrite, .eraseReplies, .forgetRefusals:
      purpose = name + " " + counted(request["keys"]?.array?.count ?? 0, "key")
      return
    case .setSchema, .extend, .drop, .reindex:
      addPlain(name, request, keyPaths: ["name"])
    }
    if steps.count == countBefore { addPlain(name, request) }
  }

  /// Adds the operation within another operation, and returns whether there is any.
  @discardableResult
  private mutating func addCarried(by request: JSON) -> Bool {
    guard let name = request["operation"]?.string, let inner = request["request"] else { return false }
    add(name, inner)
    return true
  }

  /// - Parameter change: in the form of the request `write`.
  private mutating func add(change: JSON) {
    for kind in [Change.Kind.put, .patch, .delete] {
      guard let collection = change[kind.rawValue]?.string else { continue }
      var step = step(kind, collection, change["record"] ?? change["key"] ?? .null)
      if change["ifAbsent"] != .none { step.condition = "(if absent)" }
      if let expected = change["ifUnchanged"] {
        step.condition = "(if unchanged)"
        step.expected = RecordText(expected, of: definition?.presentOrDroppedCollection(collection))
      }
      steps.append(step)
    }
  }

  private mutating func addModelOperation(_ name: String, _ request: JSON) {
    guard let moves = request["moves"]?.array else { return addPlain(name, request, keyPaths: ["name"]) }
    let targets = moves.map { ($0["ref"]?.string ?? "", $0["to"] ?? .null) }
    // The model's field has no name here, so that it cannot hide a branch that is called `name`.
    let record = JSON.object(JSONObject([(" ", request["name"] ?? .null)] + targets))
    let gist = RecordText(record, keyPaths: [" "], keepsNulls: true)
    steps.append(Step(name: name, record: gist, request: RecordText(request, keyPaths: ["name"])))
  }

  private mutating func addPlain(_ name: String, _ request: JSON, keyPaths: [String] = []) {
    steps.append(Step(name: SafeText.line(name), record: RecordText(request, keyPaths: keyPaths)))
  }

  private func step(_ kind: Change.Kind, _ collection: String, _ record: JSON) -> Step {
    let text = RecordText(
      record, of: definition?.presentOrDroppedCollection(collection), keepsNulls: kind == .patch,
      isComplete: kind == .put)
    return Step(name: SafeText.line("\(kind)-\(collection)"), record: text)
  }

  /// The name of a writer whose key a request has.
  private func writer(_ key: JSON?) -> JSON {
    // An operation may have bytes that are no key. They are shown as they are.
    guard let text = key?.string, let writer = try? KeyIdentifier.decode(text) else { return key ?? .null }
    return .string(names(writer))
  }
}

extension Definition {
  /// Nil if the database has never had a collection of that name.
  func presentOrDroppedCollection(_ name: String) -> RecordCollection? {
    collection(name) ?? droppedCollections.first { $0.name.isExactly(name) }
  }
}

extension RecordText {
  /// - Parameter collection: says which fields are the key, and which are dates; nil if the collection is unknown.
  init(_ record: JSON, of collection: RecordCollection?, keepsNulls: Bool = false, isComplete: Bool = false) {
    self.init(
      collection?.withDatesAsText(record) ?? record, keyPaths: collection?.key.map(\.path) ?? [],
      keepsNulls: keepsNulls, isComplete: isComplete)
  }
}

extension Table {
  /// Adds an operation with all its values to a table of names and values.
  mutating func add(_ title: String, wholeOf operation: OperationText, by entry: String? = nil) {
    for (number, line) in operation.wholeLines.enumerated() {
      guard number == 0 else {
        add("", line)
        continue
      }
      add(title, (entry.map { $0 + "  " } ?? "") + line)
    }
  }

  /// Adds the row `operation` of an explanation, as words in the brief form and as JSON in the full form.
  mutating func add(_ operation: ShownOperation, _ names: NodeNames, isBrief: Bool) {
    guard isBrief else { return add("operation", DisplayText.code(operation.text)) }
    add("operation", wholeOf: OperationText(operation, names))
  }
}
