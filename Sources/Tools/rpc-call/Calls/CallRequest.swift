struct CallRequest: Sendable {
  /// The name that the request contains, if any. The result line repeats it.
  var name: String?
  var body: [UInt8]
  /// The line of standard input on which the request begins, counted from 1; 0 for any other request.
  var line: UInt64 = 0
  /// Why there is nothing to send: this item of a batch is not a valid request.
  var problem: InputProblem?
  /// Whether the call was sent before without an answer, and so may be carried out twice.
  var isRepeated = false
}

/// An item of a batch that is not a valid request.
struct InputProblem: Error, Sendable, Equatable, CustomStringConvertible {
  /// The line on which the item begins, counted from 1.
  var line: Int
  var cause: String

  var description: String { "line \(line) of standard input: \(cause)" }
}
