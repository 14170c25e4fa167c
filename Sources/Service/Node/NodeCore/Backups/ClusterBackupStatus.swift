import Autobase
import ByteCoding
import Corestore
import Hypercore
package import JSON

/// What `status` says about the snapshots of the whole cluster. Times are in milliseconds.
package struct ClusterBackupStatus: Sendable {
  private let last: LastBackup
  private let now: UInt64
  /// Whether a member has `--backup`; nil unless a node runs.
  private let isScheduled: Bool?

  package static let remedy =
    "start a member with --backup DIR, run `registry-admin backup --repository DIR` daily, or end the backups with "
    + "`registry-admin backup --discontinue`"

  /// Nil while there has been no snapshot and none is expected, unless the cluster was restored.
  init?(_ last: LastBackup, at now: UInt64, isScheduled: Bool?) {
    guard last.time != nil || last.isExpected || last.isRestored else { return nil }
    (self.last, self.now, self.isScheduled) = (last, now, isScheduled)
  }

  /// What to tell whoever removes the last member that makes backups.
  package static func warning(ofRemoving member: String) -> String {
    "\(member) is the only member that runs with --backup, so removing it ends the scheduled backups"
  }

  package var age: UInt64? { last.time.map { now - min(now, $0) } }

  /// Says that nobody backs up a cluster that has had backups; nil if somebody does, or if nobody is meant to.
  package var neglect: String? {
    if last.isExpected, isScheduled == false { return "no member runs with --backup any more" }
    return isRestoredWithoutBackups
      ? "this cluster was restored from a backup, and no new backups of it are being made" : nil
  }

  /// This is no problem for the node's health, since a drill needs no backups.
  private var isRestoredWithoutBackups: Bool {
    last.isRestored && isScheduled != true && !last.hasFreshSnapshot(at: now)
  }

  private var ageText: String {
    guard let time = last.time, let age else { return "none is known" }
    return time > now + LastBackup.overdueMilliseconds ? "dated in the future" : Age.text(milliseconds: age)
  }

  /// One line for people.
  package var text: String {
    if let neglect { return "\(ageText); \(neglect): \(Self.remedy)" }
    return ageText + (last.isDecided && !last.isExpected ? "; backups are discontinued" : "")
  }

  var wait: NodeWait? {
    guard last.isOverdue(at: now) else { return nil }
    let look = isScheduled == true ? "check the status of the member that runs with --backup, " : ""
    return NodeWait(
      .backup, "an overdue backup of the cluster (last snapshot: \(ageText)): \(look)\(Self.remedy)")
  }

  package var json: JSON {
    func number(_ value: UInt64?) -> JSON { value.map { .integer(Int64(clamping: $0)) } ?? .null }
    return [
      "time": number(last.time), "age": number(age), "expected": .bool(last.isExpected),
      "scheduled": isScheduled.map { .bool($0) } ?? .null, "overdue": .bool(last.isOverdue(at: now)),
      "restoredWithoutBackups": .bool(isRestoredWithoutBackups),
    ]
  }
}

extension ClusterBackupStatus {
  /// Reads the record of a node's store, and judges it by the clock of the running node, if there is one.
  init?(_ node: RegistryNode, _ status: NodeStatus) {
    guard let directory = (node.store.context.storage as? SQLiteStorage)?.directory else { return nil }
    self.init(
      LastBackup.read(of: node.base.key, in: directory), at: status.live?.clock ?? node.store.context.clock(),
      isScheduled: status.live.map { $0.backup != nil || status.otherMembers.contains(where: \.makesBackups) })
  }
}
