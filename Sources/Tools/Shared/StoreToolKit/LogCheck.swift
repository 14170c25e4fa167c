public import Corestore
public import Hypercore
import ToolKit

/// The result of checking a stored log: all block hashes, the tree, the head, the signature, the drafts, and whether
/// the store really has the blocks that it claims to have without gaps.
public struct LogCheck {
  public struct Problem: Sendable, Equatable {
    /// The first affected block; nil when unknown.
    public var block: UInt64?
    public var text: String
  }

  public private(set) var length: UInt64 = 0
  /// The number of blocks that were hashed.
  public private(set) var blocks: UInt64 = 0
  /// The problems found. For the log and for each draft, the first bad block comes first.
  public private(set) var problems: [Problem] = []

  /// Checks a log of `store` in one read transaction, even one that is too damaged to open. An unreadable database page
  /// counts as a problem and is not thrown.
  ///
  /// - Parameter onBlocks: receives the number of blocks hashed since its last call.
  /// - Throws: errors that do not concern the log, such as a busy store or one of a newer version.
  public init(_ record: CoreRecord, in store: Corestore, onBlocks: (UInt64) -> Void = { _ in }) throws {
    let audits = try store.audit(record, onBlocks: onBlocks)
    length = audits[0].length
    for audit in audits {
      blocks += audit.checkedBlocks
      let prefix = audit.draft.map { "draft \(SafeText.message($0)): " } ?? ""
      if let first = audit.firstBadBlock, audit.length > 0 {
        problems.append(Problem(block: first, text: "\(prefix)block \(first) is the first bad block"))
      }
      problems += audit.damage.map { Problem(block: $0.blocks?.lowerBound, text: prefix + $0.text) }
    }
  }
}
