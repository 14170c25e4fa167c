import Autobase
import Corestore
import NodeAdmin
import Registry
import RegistryNode
import ToolKit
import Transport

/// Runs the steps of a ``SchemaChange`` on a store. It needs no lock: the command's thread blocks while a task uses it.
final class StoreSchemaHost: SchemaHost, @unchecked Sendable {
  private(set) var reindexCount = 0
  private let node: RegistryNode
  private let directory: String
  private var progress: Progress
  private var changes: WaitDeadline?

  init(_ node: RegistryNode, directory: String, showsProgress: Bool = false, isDrop: Bool = false) {
    (self.node, self.directory) = (node, directory)
    progress = Progress("\(isDrop ? "deleting records" : "filling indexes"), step", always: showsProgress)
  }

  /// Blocks until `body` has returned.
  func run<R: Sendable>(_ body: @escaping @Sendable (StoreSchemaHost) async throws -> R) throws -> R {
    try waiting { () -> Result<R, any Error> in
      do { return .success(try await body(self)) } catch { return .failure(error) }
    }.get()
  }

  func read<R>(_ body: (RegistryNode) throws -> R) throws -> R {
    try node.store.read {
      try node.base.refresh()
      return try body(node)
    }
  }

  func reindex() throws {
    guard node.base.isWritable else { throw Recovery.unwritable(node) }
    try WriteBatch.commit([.reindex], at: node)
    reindexCount += 1
    progress.advance()
    changes = nil
  }

  func pause() -> Bool {
    // The first pause after an append.
    if changes == nil { LiveStatus.requestVotes(directory: directory) }
    // A new watcher may have missed a commit, so the caller reads again before the first wait.
    if changes?.wait() != true { changes = WaitDeadline(directory: directory, milliseconds: 60_000) }
    return NodeLock.holder(directory: directory) != nil
  }
}
