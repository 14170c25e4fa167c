import Corestore
package import Definitions
import Registry

/// Writes by a tool that has opened the store itself, and so also works while the node is stopped.
extension WriteBatch {
  /// Runs one administrative write through a batch of its own. On a read-only store this is a dry run: it only makes the checks.
  ///
  /// - Parameter gate: replaces the default gate, for a change that need not consider all members.
  /// - Throws: the original errors, not the ``RegistryFailure`` of a call, so that the tool can add its hints.
  package static func commit<R>(
    at node: RegistryNode, gate: FeatureGate? = nil, as origin: LogState.Origin = .caller,
    _ body: (inout WriteBatch) throws -> R
  ) throws -> R {
    let service = RegistryService(node, rights: RegistryRights(unnamedWriters: .none))
    var batch = WriteBatch(service, isReadingOnly: false, gate: gate ?? FeatureGate(node))
    (batch.context, batch.origin) = (CallContext(Grant(.admin)), origin)
    let result = try body(&batch)
    guard !node.store.isReadOnly, !batch.waiting.isEmpty else { return result }
    do { try batch.flush() } catch let failed as Failed { throw failed.cause }
    return result
  }

  /// Commits operations as one atomic batch, or only checks them on a read-only store.
  package static func commit(
    _ operations: [DatabaseOperation], at node: RegistryNode, gate: FeatureGate? = nil,
    as origin: LogState.Origin = .caller
  ) throws {
    try commit(at: node, gate: gate, as: origin) { try $0.add(operations) }
  }
}
