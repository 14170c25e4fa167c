import CompactEncoding
import Corestore
import Hypercore

/// Checks a node's disk as `hc-log verify` does: every stored block of every log and draft must be proved by a signed head.
struct StoreAudit {
  private let node: SimulatedNode

  init(_ node: SimulatedNode) { self.node = node }

  /// Throws for any damage except the blocks that the fault `rot` has changed.
  ///
  /// The audit reads a copy of the disk, so it changes nothing in the world, and the node need not run.
  func check(_ occasion: String) throws {
    let store = try Corestore(storage: node.disk.image(), secrets: node.secrets, isReadOnly: true)
    for audit in try store.cores().flatMap({ try store.audit($0) }) {
      let rotten = node.disk.damagedBlocks[audit.key] ?? []
      let unexplained = audit.damage.filter { damage in !rotten.contains { damage.blocks == $0..<$0 + 1 } }
      guard !unexplained.isEmpty else { continue }
      let log = "\(audit.draft.map { "the draft \($0) of " } ?? "")the log \(audit.key.short)"
      let texts = unexplained.prefix(3).map(\.text).joined(separator: "; ")
      throw Violation("\(occasion), \(log) at \(node.name), of length \(audit.length), fails its audit: \(texts)")
    }
  }
}
