import Autobase
import Corestore
import Hypercore

extension RegistryNode {
  /// Whether there are other writers, which may have seen more of this node's log than is stored here. If no members
  /// are known, not even the founder, nothing of the registry has arrived yet, and there may be any number of
  /// writers.
  public func hasOtherWriters() throws -> Bool {
    do {
      let members = try members()
      return members.isEmpty || members.contains { $0.key != localKey && !$0.member.isRemoved }
    } catch RegistryNodeError.membersUnknown {
      return true
    }
  }

  /// Stores the current length of the node's log, so that the node notices when an older database replaces this one.
  /// Call this now and then while the node writes.
  public func noteLength() {
    // If the log cannot be opened now, the next call stores its length.
    guard !base.isRecovering, let log = try? ownLog() else { return }
    store.noteLength(of: log)
  }

  /// If the node's log was longer before, asks peers to confirm where it ends.
  func noticeOlderDatabase() throws {
    guard !store.isReadOnly, !base.isRecovering, let log = try ownLog() else { return }
    // Without other writers, nobody has the lost end, and nobody can see a second history.
    if store.hasLostEnd(of: log), try hasOtherWriters() { try base.beginRecovery() }
  }

  /// Begins a recovery because a member has more of the node's log. The drives of such a disk may be stale, too.
  ///
  /// - Returns: false if the node was recovering already.
  package func recoverFromOlderDisk() throws -> Bool {
    guard try base.reading({ !base.isRecovering }) else { return false }
    try store.beginDoubt()
    try base.beginRecovery()
    return true
  }

  package static let olderDiskNotice =
    "A peer has a longer copy of this node's log. The node writes nothing until its peers confirm where the log ends"

  /// Whether a recovery may end at all. A node that has taken its own key for the registry's must never write.
  package var mayEndRecovery: Bool { !isMistakenForFounder && !isUnprovenFounder }

  /// The node's log; nil in a node that only reads.
  private func ownLog() throws -> Hypercore? {
    let logs = store.namespace(Self.namespace)
    return try logs.has(name: "local") ? logs.get(name: "local", create: false, isReadOnly: true) : nil
  }
}
