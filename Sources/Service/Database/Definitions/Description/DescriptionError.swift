/// Why no specification can be built from a description.
package struct DescriptionError: Error, CustomStringConvertible {
  package enum Kind: Sendable {
    /// The description is wrong by itself.
    case invalid
    /// It cannot follow the previous one.
    case incompatible
  }

  package let kind: Kind
  package let description: String
  package let hints: [String]

  package init(_ kind: Kind, _ text: String, hints: [String] = []) {
    (self.kind, description, self.hints) = (kind, text, hints)
  }

  package init(_ kind: Kind, _ text: String, hint: String) { self.init(kind, text, hints: [hint]) }
}
