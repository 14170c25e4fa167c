package import CompactEncoding
package import Definitions
package import JSON
import SchemaJSON

/// Carries out the operations that a description leaves to programs; hdb-program(5) describes what they are asked.
package protocol OperationPrograms: AnyObject {
  /// The last answer of a program to a request: its changes, or its refusal.
  ///
  /// - Parameter get: gives the record with a key in a collection, or null.
  /// - Throws: ``CannotApply`` if it cannot be started, ``WriteRefusal/failure(_:)`` if it keeps failing on this operation, and
  ///   what `get` throws.
  func answer(
    _ request: JSON, by program: Definition.Program, of definition: Definition, get: (JSON?, JSON) throws -> JSON
  ) throws -> JSON

  /// Whether the program answers its last operation in the same way again.
  ///
  /// - Parameter again: runs the operation once more, and says whether the result is the same.
  func isRepeatable(_ program: Definition.Program, again: () throws -> Bool) throws -> Bool

  /// Changes when the program is replaced; nil while it is missing.
  func fingerprint(of program: Definition.Program) -> Fixed32?

  /// How often a program that was in use has turned out to be another one.
  var replacementCount: Int { get }

  /// The programs that are there now; nil if that is unknown.
  var list: ProgramList? { get }

  /// From now on, an answer that takes long is awaited on another thread, and ``SlowProgram`` is thrown meanwhile.
  func stopBlocking()

  /// Whether such an answer is being awaited.
  var isAwaited: Bool { get }

  /// The program's last failure has kept a call out of the log, so no order of the log entries depends on it.
  func didRefuseCall(of program: Definition.Program)
}

/// What a program makes of a request that it accepts.
package struct ProgramAnswer {
  package let changes: [Change]
  /// As ``Replies`` keeps it.
  package let reply: [UInt8]?
}

/// A program has not answered yet. Undo the step, and take it again later.
package struct SlowProgram: Error, CustomStringConvertible {
  package let description: String

  package init(path: String) { description = "the program \(path) has not answered yet" }
}

extension OperationPrograms {
  package var replacementCount: Int { 0 }
  package var list: ProgramList? { nil }
  package var isAwaited: Bool { false }

  package func stopBlocking() {}
  package func didRefuseCall(of program: Definition.Program) {}

  package func isRepeatable(_ program: Definition.Program, again: () throws -> Bool) throws -> Bool { try again() }

  /// - Throws: ``WriteRefusal``, ``CannotApply``, and errors of the log.
  func answer(of program: Definition.Program, _ request: [UInt8], in view: DatabaseView) throws -> ProgramAnswer {
    let definition = try view.definition()
    let request = try definition.json(request, of: program)
    var count = 0
    do {
      let answer = try answer(request, by: program, of: definition) { name, key in
        count += 1
        // A program that never stops asking would stop all members.
        guard count <= 10_000 else { throw FormError("the program has asked for more than 10000 records") }
        let collection = try definition.collection(named: name)
        return try view.get(collection, collection.key(key)).map { try collection.json($0) } ?? .null
      }
      if let text = answer.refusal { throw WriteRefusal(.refused, text) }
      if answer["refuse"] != nil { throw FormError("the field \"refuse\" must be a string of 1 to 1024 bytes") }
      guard program.replyType != nil, var rest = answer.object, let reply = rest["reply"] else {
        return ProgramAnswer(changes: try definition.changes(answer, nil), reply: nil)
      }
      rest["reply"] = .none
      return try ProgramAnswer(
        changes: definition.changes(.object(rest), nil), reply: definition.stored(reply: reply, of: program))
    } catch let error as FormError {
      (self as? any LinePrograms)?.interrupt(program)
      throw WriteRefusal(.badAnswer, because: "\(error)")
    }
  }
}

/// Programs that are asked line by line.
package protocol LinePrograms: OperationPrograms {
  /// Sends a line to a program, and returns the line that it answers.
  func exchange(_ line: JSON, with program: Definition.Program) throws -> JSON

  /// Ends a program that is in the middle of an operation which will not be finished.
  func interrupt(_ program: Definition.Program)
}

extension LinePrograms {
  package func answer(
    _ request: JSON, by program: Definition.Program, of definition: Definition, get: (JSON?, JSON) throws -> JSON
  ) throws -> JSON {
    do {
      var answer = try exchange(["operation": .string(program.operation), "request": request], with: program)
      while answer.refusal == nil, answer["get"] != nil {
        answer = try exchange(["record": get(answer["get"], answer["key"] ?? .null)], with: program)
      }
      return answer
    } catch  where !(error is WriteRefusal || error is FormError) {
      interrupt(program)
      throw error
    }
  }
}

extension JSON {
  fileprivate var refusal: String? { self["refuse"]?.string.flatMap { 1...1_024 ~= $0.utf8.count ? $0 : nil } }
}
