public import ByteCoding
public import Hypercore

/// The result of checking one stored log: its blocks against its tree, and the tree against the signed head.
public struct LogAudit: Sendable, Equatable {
  /// Damage to a log.
  public struct Damage: Sendable, Hashable {
    /// The blocks that the damage puts in doubt. Nil for all blocks, or when it is unknown.
    public var blocks: Range<UInt64>?
    /// A one-line description.
    public var text: String
  }

  /// The core key.
  public let key: Fixed32
  /// The draft that was checked; nil for the signed log itself.
  public let draft: String?
  /// Number of blocks of the log.
  public internal(set) var length: UInt64
  /// Number of blocks whose hashes were checked.
  public internal(set) var checkedBlocks: UInt64 = 0
  /// The damage, each cause before its consequences. Incomplete when there is very much.
  public internal(set) var damage: [Damage] = []
  /// The first block that is not the signed one, or cannot be shown to be.
  public internal(set) var firstBadBlock: UInt64?

  /// Whether the check found no damage.
  public var isSound: Bool { damage.isEmpty }
}

extension Corestore {
  /// Number of blocks of a log, even if it is too damaged to be opened.
  public func length(of record: CoreRecord) throws -> UInt64 {
    try read { try context.storage.defaultArea(of: record)?.head.length ?? 0 }
  }

  /// Hashes the stored blocks of a log again, and those of its drafts that they do not share with it.
  ///
  /// It does not open the log, because opening a damaged one may fail.
  ///
  /// - Parameters:
  ///   - isQuiet: whether no other process writes to the store and its pages are known to be sound. The rows are then
  ///     read in sequence, which is faster than looking them up one by one.
  ///   - onBlocks: called with the number of blocks hashed since the last call.
  /// - Returns: the result for the signed log, then those for its drafts.
  /// - Throws: only errors that do not concern the log, such as a busy store. Unreadable data is reported as damage.
  public func audit(
    _ record: CoreRecord, isQuiet: Bool = false, onBlocks: (UInt64) -> Void = { _ in }
  ) throws -> [LogAudit] {
    try read {
      var audits = [try AreaAuditor(record, context.storage, isQuiet: isQuiet).audit(nil, onBlocks)]
      let drafts = try context.storage.drafts(of: record.id)
      for draft in drafts {
        audits.append(try AreaAuditor(record, context.storage, isQuiet: isQuiet).audit(draft, onBlocks))
      }
      requestRepair(of: audits)
      return audits
    }
  }
}
