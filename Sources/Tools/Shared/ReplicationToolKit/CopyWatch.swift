import ByteCoding
import Hypercore
import Replication
import ToolKit

/// Says when the live copy of a base falls behind, and when it is whole again. Something is always on its way in a busy base,
/// so only a lack counts that has not moved between two checks.
struct CopyWatch {
  private struct Lack: Hashable {
    let key: Fixed32
    let lengths: [UInt64]
  }

  private var lacks: Set<Lack> = []
  private var told: Set<Fixed32> = []
  private var lonelyCheckCount = 0
  private var isWhole = false

  mutating func check(_ job: ReplicationJob) throws {
    let hasPeer = job.replicator.coreReplicators.contains { $0.status.peers.contains(where: \.hasManifest) }
    lonelyCheckCount = hasPeer ? 0 : lonelyCheckCount + 1
    if lonelyCheckCount == 3 {
      isWhole = false
      Messages.warning("this copy of the base may be stale, because no connected peer serves the base")
    }
    guard hasPeer else { return }
    let lacking = try job.goals.filter(\.isNeeded).compactMap { goal in
      try goal.shortfall(job.remote(goal)).map {
        (Lack(key: goal.log.key, lengths: [goal.log.length, goal.log.contiguousLength]), goal.title, $0)
      }
    }
    let before = exchange(&lacks, with: Set(lacking.map(\.0)))
    let stuck = lacking.filter { before.contains($0.0) }
    told.formIntersection(lacks.map(\.key))
    let new = stuck.filter { told.insert($0.0.key).inserted }
    if let (_, title, shortfall) = new.first {
      isWhole = false
      let others = new.count > 1 ? " (and \(counted(new.count - 1, "other log")))" : ""
      Messages.warning("\(title)\(others) is incomplete: \(shortfall)")
    } else if lacking.isEmpty, !exchange(&isWhole, with: true) {
      Messages.note("this copy of the base has caught up with the peers")
    }
  }
}
