import JSON
package import RegistryCalls

/// A Swift type does not fit a type of the database.
public struct RecordError: Error, Hashable, CustomStringConvertible {
  /// The field, with dots for one inside others; empty if the error is not about a field.
  public let field: String
  private let text: String

  init(_ text: String, at path: [any CodingKey] = []) {
    (field, self.text) = (path.map(\.stringValue).joined(separator: "."), text)
  }

  public var description: String { field.isEmpty ? text : "\(field): \(text)" }
}

extension Definition {
  package func typedCollection(_ name: String) throws(RecordError) -> RecordCollection {
    do { return try collection(named: .string(name)) } catch { throw RecordError("\(error)") }
  }
}
