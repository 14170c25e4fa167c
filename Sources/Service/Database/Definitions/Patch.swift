import ByteCoding
package import CompactEncoding
import Hyperschema
package import JSON
package import SchemaJSON

/// One thing that a patch does with a field, or demands of it (docs/reference/formats/databases.md §10.10).
package struct PatchStep: Sendable {
  enum Action: Equatable {
    case set, add, subtract, merge
    case require(Criterion.Comparison)

    /// In the order of their numbers.
    static let all = [set, add, subtract] + Criterion.Comparison.allCases.map(require) + [merge]

    var number: Int { Self.all.firstIndex(of: self) ?? 0 }
  }

  let action: Action
  /// Among the fields of the record's type.
  let position: Int
  /// A record that has the value in that field. Those to set or merge are in the record of the change, and a merge has
  /// its mask here.
  let operand: Value
}

extension RecordCollection {
  var members: [FieldDefinition] { types.structure(type)?.fields ?? [] }
  /// The names of the record's own fields, without those of nested structs.
  package var memberNames: [String] { members.map(\.name) }

  /// Whether a step of an `edit` can be done with a field. Members ignore an operation with another one.
  func allows(_ action: PatchStep.Action, at position: Int) -> Bool {
    guard members.indices.contains(position), case let field = members[position] else { return false }
    let isKey = key.contains { $0.path.isExactly(field.name) }
    switch action {
    case .set: return !isKey
    case .merge: return false
    case _ where field.array == true: return false
    case .add, .subtract: return !isKey && ["uint", "int", "float64"].contains(field.type)
    case .require:
      if case .enumeration? = types.kind(of: field.type) { return true }
      return ["uint", "int", "float64", "string", "bool", "date", "buffer", "fixed32"].contains(field.type)
    }
  }

  /// The same for a `merge-edit`, which merges, and tests fields of any type for equality.
  func allowsInMergeEdit(_ action: PatchStep.Action, at position: Int) -> Bool {
    switch action {
    case .merge: allows(.set, at: position)
    case .require(.eq), .require(.ne): members.indices.contains(position)
    default: allows(action, at: position)
    }
  }

  /// Whether an object in this field of a patch has actions. In any other field it is the value.
  package func takesActions(_ name: String) -> Bool {
    members.firstIndex { $0.name.isExactly(name) }.map { allows(.require(.eq), at: $0) } ?? false
  }

  /// Whether a patch can add to this field.
  package func takesSums(_ name: String) -> Bool {
    members.firstIndex { $0.name.isExactly(name) }.map { allows(.add, at: $0) } ?? false
  }

  /// Reads the key and the fields to change. A field with a single value can have `{"add": 1}`, `{"set": …}`, and conditions
  /// like `{"gte": 1}`. For other fields there are the ``PatchSection``s.
  package func patch(_ json: JSON) throws(FormError) -> Change {
    let names = members.map(\.name)
    func section(_ section: PatchSection) throws(FormError) -> JSONObject? {
      do { return try json[section.rawValue]?.members(names) } catch { throw error.inside(section.rawValue) }
    }
    let given = try PatchSection.fields(of: json).members(names)
    let (conditions, merged) = (try section(.conditions), try section(.merge))
    let keys = JSONObject(key.compactMap { field in given[field.path].map { (field.path, $0) } })
    _ = try self.key(.object(keys))
    // The other fields of these records mean nothing, but some must be there.
    let blank = JSONObject(Array(types.blank(type).object ?? JSONObject()) + Array(keys))
    var (values, steps) = (blank, [PatchStep]())
    for (position, field) in members.enumerated() {
      if let condition = conditions?[field.name] {
        guard let words = condition.object, words.count > 0,
          words.keys.allSatisfy({ Criterion.Comparison(rawValue: $0) != nil })
        else { throw FormError("expected a condition like {\"eq\": VALUE}").inside(field.name) }
        for (word, value) in words { steps.append(try step(word, value, at: position, blank)) }
      }
      if let member = merged?[field.name] {
        guard given[field.name] == .none else {
          throw FormError("the patch changes this field twice").inside(field.name)
        }
        if let parts = types.mergeParts(member, of: field) {
          values[field.name] = parts.values
          steps.append(PatchStep(action: .merge, position: position, operand: Value(parts.mask)))
          continue
        }
      }
      guard keys[field.name] == .none, let member = given[field.name] ?? merged?[field.name] else { continue }
      let hasActions = member.object != nil && allows(.require(.eq), at: position)
      for (word, value) in hasActions ? Array(member.object ?? JSONObject()) : [("set", member)] {
        if word == "set" { values[field.name] = value }
        steps.append(try step(word, value, at: position, blank))
      }
    }
    // An empty merge patch is valid, but a change without steps would be a put. So it gets a condition that always holds.
    if steps.isEmpty, merged != nil, let position = members.firstIndex(where: { keys[$0.name] != .none }) {
      steps = [try step("eq", keys[names[position]] ?? .null, at: position, blank)]
    }
    guard !steps.isEmpty else { throw FormError("the patch must contain at least one field besides the key") }
    var change = Change(.patch, self, try record(.object(values)))
    change.steps = steps.sorted { ($0.position, $0.action.number) < ($1.position, $1.action.number) }
    return change
  }

  /// A record with this key, whose other fields mean nothing.
  package func blankRecord(_ key: Value) throws -> Value {
    let parts = [types.blank(type), try keyJSON(key)]
    return try record(.object(JSONObject(parts.flatMap { Array($0.object ?? JSONObject()) })))
  }

  private func step(_ word: String, _ value: JSON, at position: Int, _ blank: JSONObject) throws(FormError) -> PatchStep
  {
    let name = members[position].name
    let action: PatchStep.Action
    var operand = blank
    switch word {
    case "set": return PatchStep(action: .set, position: position, operand: .null)
    case "add":
      guard allows(.add, at: position), let amount = value.double else {
        throw FormError("the operation add requires a number, and works only on a field of type uint, int or float64")
          .inside(name)
      }
      action = amount < 0 ? .subtract : .add
      operand[name] = value.integer.map { JSON.integer(Int64(clamping: $0.magnitude)) } ?? JSON.double(abs(amount))
    default:
      guard let comparison = Criterion.Comparison(rawValue: word) else {
        throw FormError("unknown operator \(word); the operators are: set, add, eq, ne, lt, lte, gt, gte").inside(name)
      }
      action = .require(comparison)
      operand[name] = value
      guard allowsInMergeEdit(action, at: position) else {
        throw FormError("a field of this type supports only the conditions eq and ne").inside(name)
      }
    }
    return PatchStep(action: action, position: position, operand: try record(.object(operand)))
  }
}

extension Change {
  /// Why a patch does not hold, in words that follow the name of its record.
  package struct Misfit: Error { package let cause: String }

  /// Whether it has a step that `edit` lacks.
  package var needsMergeEdit: Bool { steps.contains { !collection.allows($0.action, at: $0.position) } }

  /// The fields that a patch sets whatever they hold, each as its path: not those to which it adds, or whose value it
  /// demands.
  package var overwrittenPaths: [[String]] {
    func leaves(_ patch: Value) -> [[String]] {
      patch.record?.members.flatMap { name, inner in leaves(inner).map { [name] + $0 } } ?? [[]]
    }
    return steps.flatMap { step -> [[String]] in
      guard !steps.contains(where: { $0.position == step.position && $0.action == .require(.eq) }) else { return [] }
      let name = collection.members[step.position].name
      guard step.action == .merge else { return step.action == .set ? [[name]] : [] }
      // The mask ends at a value of the type `json`, which is a merge patch itself.
      return leaves(step.operand).flatMap { path in
        leaves(path.reduce(value[name]) { $0[$1] }).map { [name] + path + $0 }
      }
    }
  }

  /// The fields to which a patch adds.
  package var summedFields: [String] {
    steps.filter { $0.action == .add || $0.action == .subtract }.map { collection.members[$0.position].name }
  }

  /// What a patch adds to a field, with its conditions on that field, such as `{"add": -1, "gte": 1}`. Nil if the patch
  /// adds nothing to the field, or also sets it.
  package func sum(in field: String) throws -> JSON? {
    guard kind == .patch, collection.takesActions(field), let actions = try patchJSON()[field] else { return .none }
    return actions["add"] != .none && actions["set"] == .none ? .some(actions) : .none
  }

  /// The fields in which a patch stores an object like `{"eq": 4, "set": 6}`, which its caller may have meant as actions.
  package var fieldsThatStoreActions: [String] {
    func isActions(_ value: Value) -> Bool {
      guard let words = value.record?.layout.names, !words.isEmpty else { return false }
      return words.allSatisfy { $0 == "set" || $0 == "add" || Criterion.Comparison(rawValue: $0) != nil }
    }
    func hasActions(_ value: Value) -> Bool {
      value.record?.values.contains { isActions($0) || hasActions($0) } == true
    }
    return steps.compactMap { step in
      guard step.action == .set || step.action == .merge, case let field = collection.members[step.position],
        collection.types.structure(field.type) == nil && isActions(value[field.name])
          || step.action == .merge && hasActions(value[field.name])
      else { return nil }
      return field.name
    }
  }

  /// The record that a patch makes of the stored one. Its conditions are about that.
  package func patching(_ stored: Value) throws(Misfit) -> Value {
    guard var record = stored.record, let fields = collection.types.structure(collection.type)?.fields else {
      return stored
    }
    // The conditions come first, so that a refusal names the one with which the caller has guarded a sum.
    for step in steps { try checkCondition(of: step, on: fields[step.position].name, in: stored) }
    for step in steps {
      let (name, type) = (fields[step.position].name, fields[step.position].type)
      switch step.action {
      case .set: record[name] = value[name]
      case .merge:
        record[name] = try collection.types.merge(
          value[name], step.operand, into: record[name], of: fields[step.position])
      case .add, .subtract:
        let sum = (record[name].double ?? 0) + (step.operand[name].double ?? 0) * (step.action == .add ? 1 : -1)
        let range =
          type == "uint"
          ? 0...0x1p53 - 1
          : type == "int" ? 1 - 0x1p52...0x1p52 - 1 : -.greatestFiniteMagnitude...(.greatestFiniteMagnitude)
        guard range.contains(sum) else {
          throw Misfit(cause: "would overflow: the sum in the field \(name) is out of range for \(type)")
        }
        record[name] = .number(sum == 0 ? 0 : sum)
      case .require: break
      }
    }
    // Patches of several nodes could make a record that no block holds, which would stop all members.
    guard (try? collection.bytes(.object(record)).count) ?? .max <= Self.maximumPatchedSize else {
      throw Misfit(cause: "would be larger than 1 MiB")
    }
    return .object(record)
  }

  /// Refuses the stored record if the step is a condition that the record does not meet.
  private func checkCondition(of step: PatchStep, on name: String, in stored: Value) throws(Misfit) {
    guard case .require(let comparison) = step.action else { return }
    if collection.allows(step.action, at: step.position) {
      // A field that cannot be compared meets no condition.
      let field = try? collection.field(name)
      if let field, Criterion(field, comparison, step.operand[name]).holds(for: stored) { return }
    } else {
      let isEqual = stored[name] == step.operand[name]
      if comparison == .eq ? isEqual : !isEqual && !stored[name].isAbsent { return }
    }
    switch comparison {
    case .eq: throw Misfit(cause: "has a different value of \(name)")
    case .ne:
      throw Misfit(
        cause: stored[name].isAbsent
          ? "has no \(name) to compare"
          : "fails the condition ne (not equal), because its field \(name) equals the given value")
    default:
      // The field and the comparison identify the condition, too, if its value is long or has no JSON.
      let limit = (try? collection.json(step.operand))?[name]?.text() ?? ""
      let shownLimit = (1...Self.maximumQuotedSize).contains(limit.utf8.count) ? " " + limit : ""
      throw Misfit(cause: "fails the condition \(name) \(comparison.rawValue)\(shownLimit)")
    }
  }

  private static let maximumQuotedSize = 64
  private static let maximumPatchedSize = 1 << 20

  /// The patch as ``RecordCollection/patch(_:)`` reads it.
  func patchJSON() throws -> JSON {
    var object = try collection.keyJSON(value).object ?? JSONObject()
    let (fields, values) = (collection.types.structure(collection.type)?.fields ?? [], try collection.json(value))
    for step in steps {
      let name = fields[step.position].name
      let operand = try ([.set, .merge].contains(step.action) ? values : collection.json(step.operand))[name] ?? .null
      let hasActions = collection.allows(.require(.eq), at: step.position) && collection.allows(.set, at: step.position)
      switch step.action {
      case .set:
        object.put(
          operand, at: hasActions && steps.count { $0.position == step.position } > 1 ? [name, "set"] : [name])
      case .add: object.put(operand, at: [name, "add"])
      case .subtract: object.put(JSON(Value.number(-(operand.double ?? 0))), at: [name, "add"])
      case .merge: object.put(operand.masked(by: step.operand), at: [PatchSection.merge.rawValue, name])
      case .require(let comparison):
        object.put(operand, at: (hasActions ? [] : [PatchSection.conditions.rawValue]) + [name, comparison.rawValue])
      }
    }
    return .object(object)
  }

  func encodedSteps() throws -> [UInt8] {
    try steps.reduce(into: prefixed(UInt64(steps.count), [])) { bytes, step in
      bytes += prefixed(UInt64(step.action.number), prefixed(UInt64(step.position), []))
      guard step.action != .set else { return }
      let operand = try step.action == .merge ? JSON(step.operand).utf8() : collection.bytes(step.operand)
      bytes += prefixed(UInt64(operand.count), operand)
    }
  }
}

extension JSONObject {
  /// Sets a nested member, and makes the objects around it.
  package mutating func put(_ value: JSON, at path: [String]) {
    guard path.count > 1 else { return self[path[0]] = value }
    var inner = self[path[0]]?.object ?? JSONObject()
    inner.put(value, at: Array(path.dropFirst()))
    self[path[0]] = .object(inner)
  }
}

extension SchemaTypes {
  /// A short value of a type.
  func blank(_ type: String) -> JSON {
    switch kind(of: type) {
    case .alias(let target, _): return blank(target)
    case .enumeration(let definition): return .string(definition.keys.first?.key ?? "")
    case .array: return .array([])
    case .structure(let structure):
      return .object(
        JSONObject(
          structure.fields.filter { $0.required == true }.map {
            ($0.name, $0.array == true ? .array([]) : blank($0.type))
          }))
    case .some: return .object(JSONObject())
    case nil:
      let zeros = [64, 128].map { JSON.string(String(repeating: "0", count: $0)) }
      let choices: [JSON] =
        [0, "", false, "0.0.0.0", "::", ["host": "0.0.0.0", "port": 0], ["host": "::", "port": 0]] + zeros
      return choices.first { (try? stored($0, type)) != nil } ?? .null
    }
  }
}
