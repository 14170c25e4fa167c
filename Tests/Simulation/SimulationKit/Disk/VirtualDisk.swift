import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto

/// The disk of one machine. Commits take time to become durable, and a power failure loses those that are not durable
/// yet.
///
/// A process that waits for a commit continues when the commit is durable, so everything that it does afterwards, such
/// as sending, happens later. Of the commits for which no process waited, a power failure undoes some of the newest.
final class VirtualDisk: MemoryStorageDisk {
  private(set) var storage = MemoryStorage()
  /// The duration of the next write in microseconds.
  var latency: () -> UInt64 = { 0 }
  /// Whether commits fail because the disk is full.
  var isFull = false
  /// Whether commits wait for the disk, except for relaxed ones.
  let syncsCommits: Bool
  /// The time of the process that uses the disk; waiting for the disk advances it.
  var time: UInt64 = 0
  /// The commits that a power failure may undo, oldest first, with the times at which each was made and became durable.
  private var uncertain: [(commit: MemoryStorage.Commit, time: UInt64, durableTime: UInt64)] = []
  /// Called when all commits are durable.
  var onSync: (() -> Void)?
  private(set) var commitCount = 0
  /// The blocks whose bytes ``damage(_:of:)`` has ever changed, by log.
  private(set) var damagedBlocks: [Fixed32: Set<UInt64>] = [:]

  init(syncsCommits: Bool) {
    self.syncsCommits = syncsCommits
    storage.disk = self
  }

  func willCommit(_ commit: MemoryStorage.Commit) throws {
    if isFull { throw StoreError.diskFull(path: "the virtual disk") }
    commitCount += 1
    uncertain.append((commit, time, .max))
    if syncsCommits && commit.durability == .full { try makeDurable() }
  }

  var isDurable: Bool { uncertain.last?.durableTime != .max }

  func makeDurable() throws {
    guard !isDurable else { return }
    time += latency()
    for i in uncertain.indices.reversed() {
      guard uncertain[i].durableTime == .max else { break }
      uncertain[i].durableTime = time
    }
    onSync?()
  }

  /// Begins a step of the process at a time.
  func begin(at now: UInt64) {
    time = now
    if let first = uncertain.first, first.durableTime <= now { uncertain.removeAll { $0.durableTime <= now } }
  }

  /// Ends the process at a time, and undoes all commits that it would have made later.
  func endProcess(at now: UInt64) {
    while let last = uncertain.last, last.time > now {
      storage.revert(last.commit)
      uncertain.removeLast()
    }
  }

  /// Cuts the power at a time. `keep` receives the number of commits that are not durable, and returns how many of them
  /// survive.
  ///
  /// - Returns: the number of lost commits.
  func cutPower(at now: UInt64, keep: (Int) -> Int) -> Int {
    endProcess(at: now)
    begin(at: now)
    let lost = uncertain.count - keep(uncertain.count)
    for commit in uncertain.suffix(lost).reversed() { storage.revert(commit.commit) }
    uncertain.removeAll()
    return lost
  }

  /// A block as it lies on the disk, unchecked.
  func block(_ index: UInt64, of log: Fixed32) -> [UInt8]? { area(of: log).flatMap { storage.block(index, in: $0) } }

  /// Changes the bytes of a block. No process notices that, and no power failure undoes it.
  func damage(_ index: UInt64, of log: Fixed32) throws {
    guard let area = area(of: log), let bytes = storage.block(index, in: area) else { return }
    damagedBlocks[log, default: []].insert(index)
    storage.disk = nil
    defer { storage.disk = self }
    try storage.begin(.write)
    storage.putBlock(bytes.map { ~$0 }, at: index, in: area)
    try storage.commit()
  }

  private func area(of log: Fixed32) -> AreaID? { storage.core(discoveryKey: discoveryKey(of: log))?.area }

  /// A copy of the disk's current content.
  func image() -> MemoryStorage { MemoryStorage(copying: storage) }

  /// Replaces the content with an image.
  func restore(_ image: MemoryStorage) {
    storage = MemoryStorage(copying: image)
    storage.disk = self
    uncertain.removeAll()
  }

  /// Replaces the database with an empty one, as happens when a store is opened after its database was lost but its
  /// secrets were not.
  func loseDatabase() throws {
    let key = storage.property("primary_key_check")
    let empty = MemoryStorage()
    try empty.begin(.write)
    if let key { empty.setProperty("earlier_key", key) }
    try empty.commit()
    restore(empty)
  }
}
