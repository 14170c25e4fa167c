package import Registry

/// What a starting node requires of its store: which database it holds.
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

  package init(_ description: Description?) throws {
    (self.description, founding) = (description, try description.map(Definition.first))
  }

  /// Checks that ``description`` is the store's schema, or an earlier version of it. Returns nil without a description.
  @discardableResult
  package func compare(with found: Definition) throws(Mismatch) -> Definition.Fit? {
    guard let description, let founding else { return nil }
    let fit = found.fit(of: description, founding: founding)
    guard fit == .same || fit == .earlier else { throw Mismatch(found: found, isOtherDatabase: fit == .otherDatabase) }
    return fit
  }
}
