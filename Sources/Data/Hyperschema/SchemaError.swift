/// Why a schema was refused. The text is that of the reference implementation where it has one.
public struct SchemaError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The error as one line of text for people.
  public let description: String

  /// Makes an error with this text.
  public init(_ description: String) { self.description = description }
}

extension SchemaError {
  static func malformed(_ what: String) -> SchemaError { SchemaError("Not a schema: \(what)") }
}
