import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Registry

/// What a node stores temporarily, regardless of its limit: *holds* on versions that it relays from their publishers to
/// other nodes, and *read-through leases* on blocks that it fetches for readers.
struct ReplicaLeases {
  private static let holdMilliseconds: UInt64 = 10_000
  private static let readThroughCount = 8

  private(set) var holds: [VersionID: (drive: Fixed32, endTime: UInt64)] = [:]
  /// The read-through leases, by the reader's connection.
  private var readThroughs: [Fixed32: ReadThroughLease] = [:]
  /// The logs of held versions, by drive.
  private var offered: [Fixed32: [Hypercore]] = [:]

  var hasReadThroughs: Bool { !readThroughs.isEmpty }
  var nextDeadline: UInt64? { (holds.values.map(\.endTime) + readThroughs.values.map(\.nextDeadline)).min() }
  var leasedDrives: [Drive] { readThroughs.sorted { $0.key < $1.key }.map(\.value.drive) }

  /// The content blocks of a drive that readers have leased; nil if the drive has no lease.
  func leasedBlocks(of drive: Fixed32) -> [Range<UInt64>]? {
    let requests = readThroughs.values.map(\.request).filter { $0.drive == drive }
    return requests.isEmpty ? nil : requests.flatMap(\.blocks)
  }

  /// - Returns: whether the hold is new.
  mutating func hold(_ id: VersionID, of drive: Fixed32, at now: UInt64) -> Bool {
    holds.updateValue((drive, now + Self.holdMilliseconds), forKey: id) == nil
  }

  /// Shortens the hold on a version that has enough replicas. Its logs stay active briefly, for the next commit and for
  /// the remaining nodes.
  mutating func release(_ id: VersionID, at now: UInt64) {
    if let hold = holds[id] { holds[id]?.endTime = min(hold.endTime, now + Self.holdMilliseconds / 10) }
  }

  /// Renews a reader's lease and returns its answer; nil if the reader has no lease for this request.
  func answer(_ request: ReadThroughRequest?, of reader: Fixed32, at now: UInt64) -> ReadThroughRequest.Answer? {
    guard let readThrough = readThroughs[reader], readThrough.request == request else { return nil }
    readThrough.renew(at: now)
    return readThrough.answer
  }

  /// Grants a read-through lease, unless there are too many or another process is writing to the store.
  ///
  /// - Returns: whether the lease was granted. If not, the reader retries.
  mutating func lend(
    _ request: ReadThroughRequest, to reader: Fixed32, in store: Corestore, isWhole: Bool, at now: UInt64
  ) throws -> Bool {
    guard readThroughs.count < Self.readThroughCount, !store.isWrittenByOthers else { return false }
    readThroughs[reader] = try ReadThroughLease(request, in: store, isWhole: isWhole, at: now)
    return true
  }

  /// - Returns: the drive of the ended lease, if the reader had one.
  mutating func endReadThrough(of reader: Fixed32) -> Fixed32? {
    readThroughs.removeValue(forKey: reader)?.request.drive
  }

  /// - Parameter isDeleted: whether a drive has only versions in the trash, and so must not be offered any more.
  /// - Returns: the drives of the holds and leases that have ended.
  mutating func expire(at now: UInt64, isDeleted: (Fixed32) -> Bool) -> [Fixed32] {
    for (id, hold) in holds where isDeleted(hold.drive) { holds[id]?.endTime = now }
    let ended =
      holds.values.filter { $0.endTime <= now }.map(\.drive)
      + readThroughs.values.filter { $0.endTime <= now }.map(\.request.drive)
    (holds, readThroughs) = (holds.filter { $0.value.endTime > now }, readThroughs.filter { $0.value.endTime > now })
    return ended
  }

  /// Requests the blocks that readers wait for, and offers the logs of held versions to peers.
  mutating func step(_ logs: DriveLogs, in store: Corestore, at now: UInt64) throws {
    for (_, readThrough) in readThroughs.sorted(by: { $0.key < $1.key }) { try readThrough.step(logs, at: now) }
    let drives = Set(holds.values.map(\.drive))
    offered = offered.filter { drives.contains($0.key) }
    for key in drives.sorted(by: <) {
      if offered[key]?.count != 2, case let drive = try Drive(key: key, in: store) {
        offered[key] = try [drive.log] + (drive.log.has(0) ? [drive.contents()] : [])
      }
      for log in offered[key] ?? [] { logs.want(log, of: key, blocks: nil) }
    }
  }
}
