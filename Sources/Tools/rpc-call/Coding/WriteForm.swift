import ArgumentParser
import JSON
import ToolKit

/// The options that make a `write` of puts or deletes.
struct WriteOptions: ParsableArguments {
  @Flag(name: .customLong("atomic"), help: "With --batch: make one write of all requests, so that all hold or none.")
  var isAtomic = false

  @Flag(name: .customLong("if-absent"), help: "Put only if there is no record with this key.")
  var ifAbsent = false

  @Option(
    name: .customLong("if-unchanged"),
    help: ArgumentHelp("Put or delete only if the record is still this one, in JSON.", valueName: "record"))
  var ifUnchanged: String?

  var isGiven: Bool { isAtomic || ifAbsent || ifUnchanged != nil }

  func form() throws(ToolError) -> WriteForm {
    guard let ifUnchanged else { return WriteForm(isAtomic: isAtomic, condition: ifAbsent ? .absent : nil) }
    guard !ifUnchanged.isEmpty else {
      throw ToolError(.usage, "--if-unchanged: the record is empty", hint: "if there was none to read, use --if-absent")
    }
    do { return WriteForm(condition: .unchanged(try JSON(parsingExactly: Array(ifUnchanged.utf8)))) } catch {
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

  var isPlain: Bool { !isAtomic && condition == nil }

  func misuse(_ method: String) -> ToolError {
    let what = condition == nil ? "--atomic is for puts, deletes and write" : "a condition is for a put or a delete"
    return ToolError(.usage, "\(what), not for \(method)")
  }
}
