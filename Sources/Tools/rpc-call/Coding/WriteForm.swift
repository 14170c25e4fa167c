import ArgumentParser
import JSON
import RegistryCalls
import ToolKit

/// The options that make a `write` of puts or deletes.
struct WriteOptions: ParsableArguments {
  @Flag(name: .customLong("atomic"), help: "With --batch: apply all requests as one write, or none of them.")
  var isAtomic = false

  @Flag(name: .customLong("if-absent"), help: "Put only if there is no record with this key.")
  var ifAbsent = false

  @Option(
    name: .customLong("if-unchanged"),
    help: ArgumentHelp(
      "Compare-and-swap: put or delete only if the record still equals this JSON.", valueName: "record"))
  var ifUnchanged: String?

  @Flag(name: .customLong("return"), help: "Print the records as this write has stored them.")
  var returns = false

  @Flag(
    name: .customLong("force"),
    help: "Send requests that look mistaken, such as a row of totals, or a put that erases a column.")
  var isForced = false

  var isGiven: Bool { isAtomic || returns || ifAbsent || ifUnchanged != nil }

  func form() throws(ToolError) -> WriteForm {
    guard let ifUnchanged else {
      return WriteForm(isAtomic: isAtomic, condition: ifAbsent ? .absent : nil, returns: returns, isForced: isForced)
    }
    guard !ifUnchanged.isEmpty else {
      throw ToolError(
        .usage, "the record given to --if-unchanged is empty",
        hint: "if the record did not exist when you read it, use --if-absent")
    }
    do {
      let record = try JSON(parsingExactly: Array(ifUnchanged.utf8))
      return WriteForm(condition: .unchanged(record), returns: returns, isForced: isForced)
    } catch {
      throw ToolError(.usage, "--if-unchanged: \(error)")
    }
  }
}

/// What these options ask for.
struct WriteForm: Sendable {
  enum Condition {
    case absent
    case unchanged(JSON)
  }

  var isAtomic = false
  var condition: Condition?
  var returns = false
  var isForced = false

  var isPlain: Bool { !isAtomic && condition == nil && !returns }

  /// The request of `write`.
  func request(_ changes: [NamedChange]) -> JSON {
    let list = JSON.array(changes.map(\.json))
    return returns ? ["changes": list, WrittenRecords.flag: true] : ["changes": list]
  }

  func misuse(_ method: String) -> ToolError {
    if returns, condition == nil || method.hasPrefix("delete-") {
      return ToolError(.usage, "--return works only with puts, patches and the method write, not with \(method)")
    }
    let what =
      condition == nil
      ? "--atomic works only with puts, deletes and the method write"
      : "--if-absent and --if-unchanged work only with a put or a delete"
    return ToolError(.usage, "\(what), not with \(method)")
  }
}
