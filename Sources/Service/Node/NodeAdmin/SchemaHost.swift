package import RegistryNode

/// The access to a node that a ``SchemaChange`` needs: through its store for a tool, or through its event loop for a program.
package protocol SchemaHost {
  /// Runs `body` on the node's newest state.
  func read<R: Sendable>(_ body: @escaping @Sendable (RegistryNode) throws -> R) async throws -> R
  /// Appends the operation `reindex`.
  func reindex() async throws
  /// Waits briefly for the state to change. Returns false if it cannot change, because the node is stopped.
  func pause() async throws -> Bool
}
