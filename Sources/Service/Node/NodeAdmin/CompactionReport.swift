package import Hypercore
package import RegistryNode

/// What a ``CompactionRun`` has deleted, or would delete, and what it had to leave.
package struct CompactionReport {
  /// Why overwritten values could not be erased.
  package enum Obstacle {
    case lackOfRoom
    case membersInDoubt(MembersInDoubt)
    /// This node cannot append the operations that free the blocks.
    case notAWriter
    /// Those operations were not signed in time, or the node is stopped.
    case notSigned
    /// Replies are outdated although nothing has prevented erasing them, as when records have changed meanwhile.
    case newerReplies
  }

  package let cut: Cut
  package var blockCount = 0
  /// The hashes that were deleted, or 0 in a dry run; nil if all hashes stay.
  package var hashCount: Int?
  package var freedByteCount: UInt64 = 0
  /// The overwritten values in blocks that the tree needs.
  package var staleCount = 0
  /// The earlier writes that stay with the signatures of a log.
  package var keptWriteCount = 0
  /// The replies to writes that hold an overwritten or deleted record.
  package var outdatedReplyCount = 0
  /// Nil if nothing stays that should have gone.
  package var obstacle: Obstacle?
  /// Whether readers or the file system have kept the files from giving back their free pages.
  package var filesKeepSpace = false
  /// Why the compaction has stopped before its goal.
  package var holds: [CompactionHold] = []
}
