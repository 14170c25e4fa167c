import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Registry

/// What a node holds for a while, whatever its limit: versions that it passes on for their publishers, and blocks that
/// it fetches for readers.
struct ReplicaLeases {
  private static let holdMilliseconds: UInt64 = 10_000
  private static let readThroughCount = 8

  private(set) var holds: [VersionID: (drive: Fixed32, endTime: UInt64)] = [:]
  /// By the connection of the reader.
  private var readThroughs: [Fixed32: ReadThroughLease] = [:]
  /// The logs of the drives of holds.
  private var offered: [Fixed32: [Hypercore]] = [:]

  var hasReadThroughs: Bool { !readThroughs.isEmpty }
  var nextDeadline: UInt64? { (holds.values.map(\.endTime) + readThroughs.values.map(\.nextDeadline)).min() }
  var lentDrives: [Drive] { readThroughs.sorted { $0.key < $1.key }.map(\.value.drive) }

  /// The blocks of contents that readers wait for; nil when none reads the drive.
  func lentBlocks(of drive: Fixed32) -> [Range<UInt64>]? {
    let requests = readThroughs.values.map(\.request).filter { $0.drive == drive }
    return requests.isEmpty ? nil : requests.flatMap(\.blocks)
  }

  /// - Returns: whether the hold is new.
  mutating func hold(_ id: VersionID, of drive: Fixed32, at now: UInt64) -> Bool {
    holds.updateValue((drive, now + Self.holdMilliseconds), forKey: id) == nil
  }

  /// The version has its copies. Its logs stay in use for a moment, for the next commit and for the other nodes.
  mutating func release(_ id: VersionID, at now: UInt64) {
    if let hold = holds[id] { holds[id]?.endTime = min(hold.endTime, now + Self.holdMilliseconds / 10) }
  }

  /// The answer to a reader that asks again.
  func answer(_ request: ReadThroughRequest?, of reader: Fixed32, at now: UInt64) -> ReadThroughRequest.Answer? {
    guard let readThrough = readThroughs[reader], readThrough.request == request else { return nil }
    readThrough.renew(at: now)
    return readThrough.answer
  }

  /// Does nothing while too many others have a loan. The reader asks again.
  ///
  /// - Returns: whether the reader has its loan.
  mutating func lend(
    _ request: ReadThroughRequest, to reader: Fixed32, in store: Corestore, isWhole: Bool, at now: UInt64
  ) throws -> Bool {
    guard readThroughs.count < Self.readThroughCount, !store.isWrittenByOthers else { return false }
    readThroughs[reader] = try ReadThroughLease(request, in: store, isWhole: isWhole, at: now)
    return true
  }

  /// - Returns: the drive of the loan.
  mutating func endReadThrough(of reader: Fixed32) -> Fixed32? {
    readThroughs.removeValue(forKey: reader)?.request.drive
  }

  /// - Parameter isDeleted: whether a drive has only versions in the trash, and so must not be offered any more.
  /// - Returns: the drives of those that have ended.
  mutating func expire(at now: UInt64, isDeleted: (Fixed32) -> Bool) -> [Fixed32] {
    for (id, hold) in holds where isDeleted(hold.drive) { holds[id]?.endTime = now }
    let ended =
      holds.values.filter { $0.endTime <= now }.map(\.drive)
      + readThroughs.values.filter { $0.endTime <= now }.map(\.request.drive)
    (holds, readThroughs) = (holds.filter { $0.value.endTime > now }, readThroughs.filter { $0.value.endTime > now })
    return ended
  }

  /// Asks for what readers wait for, and offers what publishers have brought.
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
