public import Autobase
public import CompactEncoding

extension ApplyHost: RegistryHost {
  /// Makes a key a writer and an indexer.
  public func addIndexer(_ key: Fixed32) throws { try addWriter(key, isIndexer: true) }

  /// Replaces the indexers without their votes.
  public func replaceIndexers(by keys: [Fixed32], from system: Checkout) throws -> Bool {
    try fork(indexers: keys, from: system)
  }
}

/// Applies the registry's rule in a base. The base has a single view, the registry's database.
public final class RegistryApplication: Application {
  /// The only view: the registry's database.
  public let viewNames = [RegistryView.name]
  /// The rule, which counts the outcomes of all operations. Operations that are applied again are counted again.
  public private(set) var rule = RegistryApply()
  private var view: (log: View, database: RegistryView)?

  public init() {}

  /// The registry's database in a base. The same object is returned each time: it keeps its caches and follows every
  /// update.
  public func database(_ base: Autobase) throws -> RegistryView { database(over: try base.view(RegistryView.name)) }

  /// Applies the operations of one batch.
  public func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws {
    let database = database(over: try host.view(RegistryView.name))
    for node in nodes { try rule.apply(node.value, to: database, host: host) }
  }

  private func database(over log: View) -> RegistryView {
    if let view, view.log === log { return view.database }
    let database = RegistryView(log)
    view = (log, database)
    return database
  }
}
