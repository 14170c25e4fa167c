import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Registry
import Replication

/// Makes sure that the store has one state of a drive, in steps that each take a moment: a version, whose files it
/// checks against their hashes, or the newest state of a drive without one. If nothing is missing, no peer hears of it.
final class FetchJob {
  /// What all jobs of a node share.
  struct Means {
    let store: Corestore
    let kept: KeptDrives
    let logs: DriveLogs
    /// Nil for a store in memory.
    let crew: () -> FileFetch.Crew?
  }

  enum Step { case working, waiting, complete, excluded }

  struct Obstacle: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
  }

  private enum Phase {
    case head
    case listing(Drive, after: DrivePath)
    case contents
  }

  let drive: Drive
  private let version: ModelVersion?
  private let means: Means
  /// Whether a drive of this size may be kept.
  private let admits: (UInt64) -> Bool
  private var phase = Phase.head
  private var copies: [ContentFetch] = []
  private var blobs: Set<Blob> = []
  private var (fileCount, position) = (0, 0)
  private var open: [ContentFetch] = []
  private var lock: LogLock?
  /// The log of contents as the version names it, while the store has no list to do so.
  private var namedContents: Hypercore?
  private var missingByteCount: UInt64 = 0
  /// Of an earlier version of the drive that the store has: the length of its list, and its small files.
  private var earlier = (length: UInt64(0), files: Set<ModelVersion.File>())
  /// The blocks of those that this version has, too.
  private var sharedBlocks: [Range<UInt64>] = []

  /// Of the list of files.
  private(set) var (fork, length): (UInt64, UInt64) = (0, 0)
  private(set) var byteCount: UInt64 = 0
  /// Whether it has found that the store lacks something.
  private(set) var isLacking = false
  /// The replicators that the last step waited for.
  private(set) var cores: [CoreReplicator] = []

  init(_ key: Fixed32, _ version: ModelVersion?, _ means: Means, admits: @escaping (UInt64) -> Bool) throws {
    (self.version, self.means, self.admits) = (version, means, admits)
    drive = try Drive(key: key, in: means.store)
    // Nothing has checked that name, so it must not lead to a log that the store has for another purpose.
    if let key = version?.contents.key, try !means.store.has(key: key) { namedContents = try means.store.get(key: key) }
  }

  /// Spares it the small files that have not changed since a version that the store has. Large ones can get lost outside the database.
  func takeForGranted(_ old: ModelVersion) {
    guard old.drive == drive.key, old.list.length <= version?.list.length ?? 0, old.list.fork == version?.list.fork,
      old.contents.fork == version?.contents.fork
    else { return }
    earlier = (old.list.length, Set(old.files.filter { $0.byteCount < Content.ownFileByteCount }))
  }

  func end() { for copy in open { copy.end() } }

  /// The blocks of contents that the state needs; nil as long as that is not known.
  var blocks: [Range<UInt64>]? {
    guard case .contents = phase else { return nil }
    return try? (copies.flatMap { try $0.content.blocks() } + sharedBlocks).sorted { $0.lowerBound < $1.lowerBound }
      .joiningNeighbours()
  }

  /// Fetches what proofs were to spare it, if peers are there and give none.
  ///
  /// - Returns: whether it waited for any.
  func doWithoutProofs() -> Bool {
    cores.contains { $0.status.peers.contains(where: \.hasSynced) } && open.count { $0.giveUpTwin() } > 0
  }

  /// - Parameter work: how much it may do. A file takes one, and one more for each 16 KiB that it reads.
  func step(_ work: inout Int) throws -> Step {
    cores = []
    if version == nil, length > 0, drive.log.fork != fork { throw Obstacle("its owner has truncated it meanwhile") }
    if drive.log.isFrozen { throw Obstacle("its owner has signed two histories of the drive") }
    do {
      if case .head = phase { guard try begin() else { return try waitForList() } }
      if case .listing = phase {
        guard try list(&work) else { return .working }
        guard admits(byteCount) else { return .excluded }
        try checkRoom()
      }
    } catch LogError.blockNotAvailable {
      return try waitForList()
    }
    return try fetch(&work)
  }

  /// The head of the contents comes meanwhile, which saves two round trips.
  private func waitForList() throws -> Step {
    if version != nil, let log = try drive.log.has(0) ? try? drive.contents() : namedContents {
      means.logs.want(log, of: drive.key, blocks: [])
    }
    return wait(for: drive.log, DriveLogs.everything)
  }

  private func wait(for log: Hypercore, _ blocks: [Range<UInt64>]) -> Step {
    isLacking = true
    cores.append(means.logs.want(log, of: drive.key, blocks: blocks))
    return .waiting
  }

  // MARK: The list of files

  private func begin() throws -> Bool {
    // The first block can name the log of contents.
    guard try drive.log.has(0), try version?.list.isComparable(with: drive.log) ?? true else { return false }
    try version?.list.check(drive.log)
    try means.kept.claim(drive, isPinned: version != nil)
    (fork, length) = (drive.log.fork, version?.list.length ?? drive.log.length)
    phase = .listing(try drive.checkout(length), after: .root)
    return true
  }

  private func list(_ work: inout Int) throws -> Bool {
    guard case .listing(let state, let last) = phase else { return true }
    do {
      var files = try state.files(after: last)
      while let file = try files.next() {
        let expected = try version?.file(at: fileCount, for: file)
        // The size of a content in pieces is not known yet, and its hash proves it.
        if file.entry.blob?.isBlockMap != true { try expected?.check(file) }
        if let blob = file.entry.blob, !blob.isBlockMap, file.sequence < earlier.length,
          expected.map(earlier.files.contains) == true
        {
          sharedBlocks.append(blob.blocks)
          byteCount += blob.byteLength
          if sharedBlocks.count.isMultiple(of: 8) { work -= 1 }
        } else {
          if let content = try file.content { try add(content, expected) }
          work -= 1
        }
        (fileCount, phase) = (fileCount + 1, .listing(state, after: file.path))
        if work <= 0 { return false }
      }
    } catch is BeeError where version == nil {
      // The list is encrypted, so all contents count.
      let log = try drive.contents()
      means.logs.want(log, of: drive.key, blocks: [])
      guard log.length > 0 else { throw LogError.blockNotAvailable(index: 0, length: 0) }
      let all = Blob(blockOffset: 0, byteOffset: 0, blockLength: log.length, byteLength: log.byteLength)
      try add(Content(all, in: log), nil, staysInDatabase: true)
    }
    try version?.check(fileCount: fileCount)
    phase = .contents
    return true
  }

  private func add(_ content: Content, _ expected: ModelVersion.File?, staysInDatabase: Bool = false) throws {
    let copy = ContentFetch(content, expected, means, staysInDatabase: staysInDatabase)
    // Two files of a version can name one content, and still claim different hashes.
    guard blobs.insert(content.blob).inserted || version != nil else { return }
    copies.append(copy)
    byteCount = min(byteCount + content.blob.byteLength, 1 << 62)
    missingByteCount = min(missingByteCount + (try copy.missingByteCount()), 1 << 62)
  }

  private func checkRoom() throws {
    guard missingByteCount > 0, let folder = try? means.store.fileFolder(), let room = Room.spare(folder.store),
      room < missingByteCount
    else { return }
    isLacking = true
    throw Obstacle("the disk lacks \((missingByteCount - room) >> 20 + 1) MiB")
  }

  // MARK: Contents

  private func fetch(_ work: inout Int) throws -> Step {
    let log = try drive.contents()
    if let pin = version?.contents, log.key != pin.key { try pin.check(log) }
    guard log.fork >= version?.contents.fork ?? 0 else { return wait(for: log, []) }
    var (wanted, isBusy, ahead) = ([Range<UInt64>](), false, UInt64(0))
    var rest = open[...]
    var unfinished: [ContentFetch] = []
    defer { open = unfinished + rest }
    while let copy = rest.popFirst() ?? next(ahead: ahead, unfinished, work) {
      unfinished.append(copy)
      guard copy.content.blob.blocks.upperBound <= log.length else {
        ahead = .max
        continue
      }
      if try copy.needsFile(), try !takeLock(log) {
        isBusy = true
        break
      }
      switch try copy.step(&work, in: log, of: drive.key) {
      case .complete:
        unfinished.removeLast()
        continue
      case .wants(let blocks, let isWorking):
        (wanted, isBusy) = (wanted + blocks, isBusy || isWorking)
        // Waiting is no work, or a job with many files that no peer has would be busy for ever.
        if !isWorking { work += 1 }
      }
      ahead += min(copy.restByteCount, .max - ahead)
    }
    isLacking = isLacking || unfinished.contains(where: \.isLacking)
    if unfinished.isEmpty, position == copies.count {
      guard let pin = version?.contents else { return .complete }
      guard try pin.isComparable(with: log) else { return wait(for: log, [pin.length - 1..<pin.length]) }
      try pin.check(log)
      return .complete
    }
    if isLacking || ahead == .max { _ = wait(for: log, wanted) }
    // A peer that has fetched the list gets the contents from the same node.
    if isLacking { means.logs.want(drive.log, of: drive.key, blocks: nil) }
    return isBusy || work <= 0 ? .working : .waiting
  }

  /// The next content, unless enough is under way. One that another file shares waits until that is done.
  private func next(ahead: UInt64, _ unfinished: [ContentFetch], _ work: Int) -> ContentFetch? {
    guard position < copies.count, work > 0, unfinished.count < 256, ahead < FileFetch.windowByteCount,
      !unfinished.contains(where: { $0.content.blob == copies[position].content.blob })
    else { return nil }
    position += 1
    return copies[position - 1]
  }

  private func takeLock(_ log: Hypercore) throws -> Bool {
    if lock == nil { lock = try LogLock(log.key, in: means.store.fileFolder().store) { false } }
    return lock != nil
  }
}
