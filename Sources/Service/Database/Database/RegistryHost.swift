public import Autobase
public import ByteCoding

/// The changes that an operation can make to the base.
public protocol RegistryHost {
  /// Makes a key a writer and an indexer.
  func addIndexer(_ key: Fixed32) throws
  /// Makes a key a writer without a vote.
  func addPlainWriter(_ key: Fixed32) throws
  /// Removes a writer that ``isRemovable(_:)`` allows to remove.
  func removeWriter(_ key: Fixed32) throws
  /// Whether the writer can be removed: it is not the only indexer.
  func isRemovable(_ key: Fixed32) -> Bool
  /// Replaces the indexers without their votes, from a state of the base on.
  ///
  /// - Returns: false when this is not a state of the base, or not a final one.
  func replaceIndexers(by keys: [Fixed32], from system: Checkout) throws -> Bool
}

extension RegistryHost {
  /// Does nothing, for hosts that cannot replace indexers.
  public func replaceIndexers(by keys: [Fixed32], from system: Checkout) throws -> Bool { false }

  /// Fails, for hosts that know only indexers.
  public func addPlainWriter(_ key: Fixed32) throws {
    throw CannotApply.schema("the database has writers without a vote")
  }
}

extension ApplyHost: RegistryHost {
  /// Makes a key a writer and an indexer.
  public func addIndexer(_ key: Fixed32) throws { try addWriter(key, isIndexer: true) }

  /// Makes a key a writer without a vote.
  public func addPlainWriter(_ key: Fixed32) throws { try addWriter(key, isIndexer: false) }

  /// Replaces the indexers without their votes.
  public func replaceIndexers(by keys: [Fixed32], from system: Checkout) throws -> Bool {
    try fork(indexers: keys, from: system)
  }
}
