/// The permissions that a rights file gives to one key or token.
package struct Grant: Sendable, Hashable {
  package var right: RegistryRights.Need
  /// The prefixes of the names that the holder may write; nil for all names.
  package var prefixes: [String]?
  /// The prefixes of the names that the holder may read, including all that it may write; nil for all names.
  package var readPrefixes: [String]?
  /// The holder's display name.
  package var name: String
  package var isOfToken = false

  package init(_ right: RegistryRights.Need, prefix: String? = nil, name: String = "") {
    (self.right, self.name) = (right, name)
    prefixes = right == .read ? [] : prefix.map { [$0] }
  }

  package mutating func add(_ other: Grant) {
    if name.isEmpty || !right.includes(other.right) && !other.name.isEmpty { name = other.name }
    if !right.includes(other.right) { right = other.right }
    prefixes = prefixes.flatMap { own in other.prefixes.map { own + $0 } }
    readPrefixes = readPrefixes.flatMap { own in other.readPrefixes.map { own + $0 } }
  }

  /// Whether the holder may read only some names (docs/internals/adr/0064).
  package var isLimited: Bool { readPrefixes != nil }

  /// Whether the holder may read the model of this name, or learn that it exists.
  package func maySee(_ name: String) -> Bool {
    readPrefixes?.contains { name.utf8.starts(with: $0.utf8) } ?? true
  }

  /// Why the holder may not write a name; nil if the write is allowed.
  ///
  /// - Parameter name: nil for a write that has no name, or may change any.
  package func refusal(toWrite name: String?) -> String? {
    guard let prefixes, !prefixes.contains(where: { name?.utf8.starts(with: $0.utf8) == true }) else { return nil }
    guard !prefixes.isEmpty else { return "Not authorized" }
    return "Not authorized: this caller may write only names that begin with " + prefixes.joined(separator: " or ")
  }
}
