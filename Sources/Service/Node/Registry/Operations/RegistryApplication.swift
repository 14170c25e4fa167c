public import Autobase
import ByteCoding
package import Database
import Definitions

/// Applies the registry's rule in a base. The base has a single view, the registry's database.
public final class RegistryApplication: Application {
  /// The only view: the registry's database.
  public let viewNames = [RegistryView.name]
  /// The rule, which counts the outcomes of all operations. Operations that are applied again are counted again.
  public private(set) var rule = RegistryApply()
  private var view: (log: View, database: RegistryView)?

  /// Carries out the operations that a database leaves to programs.
  package var programs: (any OperationPrograms)?
  /// Set it before the base is opened.
  package var cacheByteCount = DatabaseView.standardCacheByteCount

  public init() {}

  /// The registry's database in a base. The same object is returned each time: it keeps its caches and follows every
  /// update.
  public func database(_ base: Autobase) throws -> RegistryView { database(over: try base.view(RegistryView.name)) }

  /// Applies the operations of one batch.
  public func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws {
    let database = database(over: try host.view(RegistryView.name))
    for node in nodes {
      let origin = DatabaseRule.Origin(
        Ticket(writer: node.from, length: node.length), isFirst: node.length == 1 && node.from == host.key)
      try rule.apply(node.value, from: origin, to: database, host: host, programs: programs)
    }
  }

  private func database(over log: View) -> RegistryView {
    if let view, view.log === log { return view.database }
    let database = RegistryView(log, cacheByteCount: cacheByteCount)
    view = (log, database)
    return database
  }
}
