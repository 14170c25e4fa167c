import ByteCoding
package import CompactEncoding
import Hyperschema
package import JSON
package import SchemaJSON

/// One thing that a patch does with a field, or demands of it (docs/formats/databases.md §10.10).
package struct PatchStep: Sendable {
  enum Action: Equatable {
    case set, add, subtract
    case require(Criterion.Comparison)

    /// In the order of their numbers.
    static let all = [set, add, subtract] + Criterion.Comparison.allCases.map(require)
  }

  let action: Action
  /// Among the fields of the record's type.
  let position: Int
  /// A record that has the value in that field. Those to set are in the record of the change.
  let operand: Value
}

extension RecordCollection {
  private var members: [FieldDefinition] { types.structure(type)?.fields ?? [] }

  /// Whether a step can be done with a field. Members ignore an operation with another one.
  func allows(_ action: PatchStep.Action, at position: Int) -> Bool {
    guard members.indices.contains(position), case let field = members[position] else { return false }
    let isKey = key.contains { $0.path.isExactly(field.name) }
    switch action {
    case .set: return !isKey
    case _ where field.array == true: return false
    case .add, .subtract: return !isKey && ["uint", "int", "float64"].contains(field.type)
    case .require:
      if case .enumeration? = types.kind(of: field.type) { return true }
      return ["uint", "int", "float64", "string", "bool", "date", "buffer", "fixed32"].contains(field.type)
    }
  }

  /// Reads the key and the fields to change. A field with a single value can have `{"add": 1}`, `{"set": …}`, and conditions
  /// like `{"gte": 1}`.
  package func patch(_ json: JSON) throws(FormError) -> Change {
    let given = try json.members(members.map(\.name))
    let keys = JSONObject(key.compactMap { field in given[field.path].map { (field.path, $0) } })
    _ = try self.key(.object(keys))
    // The other fields of these records mean nothing, but some must be there.
    let blank = JSONObject(Array(types.blank(type).object ?? JSONObject()) + Array(keys))
    var (values, steps) = (blank, [PatchStep]())
    for (position, field) in members.enumerated() where keys[field.name] == .none {
      guard let member = given[field.name] else { continue }
      let hasActions = member.object != nil && allows(.require(.eq), at: position)
      for (word, value) in hasActions ? Array(member.object ?? JSONObject()) : [("set", member)] {
        var (action, operand) = (PatchStep.Action.set, value)
        switch word {
        case "set":
          values[field.name] = value
          steps.append(PatchStep(action: .set, position: position, operand: .null))
          continue
        case "add":
          guard allows(.add, at: position), let amount = value.double else {
            throw FormError("add takes a number, for a field of uint, int or float64").inside(field.name)
          }
          (action, operand) = (
            amount < 0 ? .subtract : .add,
            value.integer.map { .integer(Int64(clamping: $0.magnitude)) } ?? .double(abs(amount))
          )
        default:
          guard let comparison = Criterion.Comparison(rawValue: word) else {
            throw FormError("there is no \(word); there are: set, add, eq, ne, lt, lte, gt, gte").inside(field.name)
          }
          action = .require(comparison)
        }
        var other = blank
        other[field.name] = operand
        steps.append(PatchStep(action: action, position: position, operand: try record(.object(other))))
      }
    }
    guard !steps.isEmpty else { throw FormError("the patch names no field beside the key") }
    var change = Change(.patch, self, try record(.object(values)))
    change.steps = steps.sorted {
      ($0.position, PatchStep.Action.all.firstIndex(of: $0.action) ?? 0) < (
        $1.position, PatchStep.Action.all.firstIndex(of: $1.action) ?? 0
      )
    }
    return change
  }
}

extension Change {
  /// Why a patch does not hold, in words that follow the name of its record.
  package struct Misfit: Error { package let cause: String }

  /// The record that a patch makes of the stored one. Its conditions are about that.
  package func patching(_ stored: Value) throws(Misfit) -> Value {
    guard var record = stored.record, let fields = collection.types.structure(collection.type)?.fields else {
      return stored
    }
    for step in steps {
      let (name, type) = (fields[step.position].name, fields[step.position].type)
      switch step.action {
      case .set: record[name] = value[name]
      case .add, .subtract:
        let sum = (record[name].double ?? 0) + (step.operand[name].double ?? 0) * (step.action == .add ? 1 : -1)
        let range =
          type == "uint"
          ? 0...0x1p53 - 1
          : type == "int" ? 1 - 0x1p52...0x1p52 - 1 : -.greatestFiniteMagnitude...(.greatestFiniteMagnitude)
        guard range.contains(sum) else { throw Misfit(cause: "would have a \(name) that \(type) cannot hold") }
        record[name] = .number(sum == 0 ? 0 : sum)
      case .require(let comparison):
        guard let field = try? collection.field(name),
          Criterion(field, comparison, step.operand[name]).holds(for: stored)
        else { throw Misfit(cause: "has another \(name)") }
      }
    }
    // Patches of several nodes could make a record that no block holds, which would stop all members.
    guard (try? collection.bytes(.object(record)).count) ?? .max <= Self.maximumPatchedSize else {
      throw Misfit(cause: "would have more than 1 MiB")
    }
    return .object(record)
  }

  private static let maximumPatchedSize = 1 << 20

  /// The patch as ``RecordCollection/patch(_:)`` reads it.
  func patchJSON() throws -> JSON {
    var object = try collection.keyJSON(value).object ?? JSONObject()
    let (fields, values) = (collection.types.structure(collection.type)?.fields ?? [], try collection.json(value))
    for step in steps {
      let name = fields[step.position].name
      let operand = try (step.action == .set ? values : collection.json(step.operand))[name] ?? .null
      guard step.action != .set || steps.count(where: { $0.position == step.position }) > 1 else {
        object[name] = operand
        continue
      }
      var actions = object[name]?.object ?? JSONObject()
      switch step.action {
      case .set: actions["set"] = operand
      case .add: actions["add"] = operand
      case .subtract: actions["add"] = JSON(Value.number(-(operand.double ?? 0)))
      case .require(let comparison): actions[comparison.rawValue] = operand
      }
      object[name] = .object(actions)
    }
    return .object(object)
  }

  func encodedSteps() throws -> [UInt8] {
    try steps.reduce(into: prefixed(UInt64(steps.count), [])) { bytes, step in
      bytes += prefixed(
        UInt64(PatchStep.Action.all.firstIndex(of: step.action) ?? 0), prefixed(UInt64(step.position), []))
      guard step.action != .set else { return }
      let operand = try collection.bytes(step.operand)
      bytes += prefixed(UInt64(operand.count), operand)
    }
  }
}

extension SchemaTypes {
  /// A short value of a type.
  fileprivate func blank(_ type: String) -> JSON {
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
