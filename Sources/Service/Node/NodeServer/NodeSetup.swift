package import Registry
package import RegistryNode

/// What a starting node requires of its store: which database it holds, and whether the database is private.
package struct NodeSetup: Sendable {
  /// The store's database does not match the schema that the node was started with.
  package struct Mismatch: Error {
    package let found: Definition
    /// True for a different database; false if only the schema differs.
    package let isOtherDatabase: Bool
  }

  /// The database that an empty store founds.
  package let founding: Definition?
  package let description: Description?
  private let isPrivate: Bool

  package init(_ description: Description?, isPrivate: Bool) throws {
    (self.description, self.isPrivate, founding) = (description, isPrivate, try description.map(Definition.first))
  }

  /// Checks that ``description`` is the store's schema, or an earlier version of it. Returns nil without a description.
  @discardableResult
  package func compare(with found: Definition) throws(Mismatch) -> Definition.Fit? {
    guard let description, let founding else { return nil }
    let fit = found.fit(of: description, founding: founding)
    guard fit == .same || fit == .earlier else { throw Mismatch(found: found, isOtherDatabase: fit == .otherDatabase) }
    return fit
  }

  /// Checks the schema, then makes the database private if that was asked for. The check comes first: privacy spreads
  /// to all members, so a refused start must not change it.
  ///
  /// - Parameter found: the schema of the store, if it has one yet.
  @discardableResult
  package func perform(on node: RegistryNode, holding found: Definition?) throws -> Definition.Fit? {
    let fit = try found.flatMap { try compare(with: $0) }
    if isPrivate { try node.adopt(node.privacy().turned(private: true)) }
    return fit
  }
}
