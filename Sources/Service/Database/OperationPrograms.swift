package import CompactEncoding
package import Definitions
package import JSON
import SchemaJSON

/// Runs the programs that carry out operations; hdb-program(5) describes what they are asked.
package protocol OperationPrograms: AnyObject {
  /// Sends a line to a program, and returns the line that it answers.
  ///
  /// - Throws: ``CannotApply`` if it cannot be started, and ``WriteRefusal/failure(_:)`` if it keeps failing on this operation.
  func exchange(_ line: JSON, with program: Definition.Program) throws -> JSON

  /// Ends a program that is in the middle of an operation which will not be finished.
  func interrupt(_ program: Definition.Program)

  /// Whether the program answers its last operation in the same way again.
  ///
  /// - Parameter again: runs the operation once more, and says whether the result is the same.
  func isRepeatable(_ program: Definition.Program, again: () throws -> Bool) throws -> Bool

  /// Changes when the program is replaced; nil while it is missing.
  func fingerprint(of program: Definition.Program) -> Fixed32?
}

extension OperationPrograms {
  package func isRepeatable(_ program: Definition.Program, again: () throws -> Bool) throws -> Bool { try again() }

  /// The changes that a program makes of a request.
  ///
  /// - Throws: ``WriteRefusal``, ``CannotApply``, and errors of the log.
  func changes(of program: Definition.Program, _ request: [UInt8], in view: DatabaseView) throws -> [Change] {
    let definition = try view.definition()
    var line: JSON = ["operation": .string(program.operation), "request": try definition.json(request, of: program)]
    do {
      // A program that never stops asking would stop all members.
      for _ in 0...10_000 {
        let answer = try exchange(line, with: program)
        if let text = answer["refuse"]?.string, (1...1_024).contains(text.utf8.count) {
          throw WriteRefusal(.refused, text)
        }
        guard answer["get"] != nil else { return try definition.changes(answer) }
        let collection = try definition.collection(named: answer["get"])
        let record = try view.get(collection, collection.key(answer["key"] ?? .null))
        line = ["record": try record.map { try collection.json($0) } ?? .null]
      }
      throw FormError("it has asked for more than 10000 records")
    } catch  where !(error is WriteRefusal) {
      interrupt(program)
      throw error is FormError ? WriteRefusal(.badAnswer, because: "\(error)") : error
    }
  }
}
