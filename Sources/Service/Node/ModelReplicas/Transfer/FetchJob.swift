import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Registry
import Replication

/// Brings one state of a drive into the store, in short steps: either a version, whose files are checked against their
/// hashes, or the newest state of an unversioned drive. If nothing is missing, no peer is contacted.
final class FetchJob {
  /// What all jobs of a node share.
  struct Context {
    let store: Corestore
    let kept: KeptDrives
    let logs: DriveLogs
    /// Returns the worker threads for fetching into files, creating them on first use.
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
  private let context: Context
  /// Whether a drive of this size may be kept.
  private let admits: (UInt64) -> Bool
  private var phase = Phase.head
  private var fetches: [ContentFetch] = []
  private var blobs: Set<Blob> = []
  private var (fileCount, position) = (0, 0)
  private var open: [ContentFetch] = []
  private var lock: LogLock?
  /// The content log that the version names, for use until the file list has arrived and names it.
  private var namedContents: Hypercore?
  private var missingByteCount: UInt64 = 0
  /// The list length and the small files of an earlier version of the drive that is fully stored.
  private var earlier = (length: UInt64(0), files: Set<ModelVersion.File>())
  /// The blocks of the small files that are unchanged since ``earlier``.
  private var sharedBlocks: [Range<UInt64>] = []

  /// The fork and length of the file list being fetched.
  private(set) var (fork, length): (UInt64, UInt64) = (0, 0)
  private(set) var byteCount: UInt64 = 0
  /// Whether the job has found anything missing from the store.
  private(set) var isLacking = false
  /// The replicators that the last step waited for.
  private(set) var cores: [CoreReplicator] = []

  init(_ key: Fixed32, _ version: ModelVersion?, _ context: Context, admits: @escaping (UInt64) -> Bool) throws {
    (self.version, self.context, self.admits) = (version, context, admits)
    drive = try Drive(key: key, in: context.store)
    // The version's content key is not verified yet, so it must not open a log that is stored for another purpose.
    if let key = version?.contents.key, try !context.store.has(key: key) {
      namedContents = try context.store.get(key: key)
    }
  }

  /// Skips the small files that are unchanged since `old`, a fully stored version. Large files are still checked,
  /// because they are stored outside the database and can get lost.
  func skipUnchangedFiles(_ old: ModelVersion) {
    guard old.drive == drive.key, old.list.length <= version?.list.length ?? 0, old.list.fork == version?.list.fork,
      old.contents.fork == version?.contents.fork
    else { return }
    earlier = (old.list.length, Set(old.files.filter { $0.byteCount < Content.ownFileByteCount }))
  }

  func end() { for copy in open { copy.end() } }

  /// The content blocks that this state of the drive needs; nil until the file list has been read.
  var blocks: [Range<UInt64>]? {
    guard case .contents = phase else { return nil }
    return try? (fetches.flatMap { try $0.content.blocks() } + sharedBlocks).sorted { $0.lowerBound < $1.lowerBound }
      .joiningNeighbours()
  }

  /// Falls back from reusing duplicates to downloading, when peers are connected but send no proofs.
  ///
  /// - Returns: whether any content fell back.
  func doWithoutProofs() -> Bool {
    cores.contains { $0.status.peers.contains(where: \.hasSynced) } && open.count { $0.giveUpDuplicate() } > 0
  }

  /// - Parameter work: the remaining work budget. A file costs one unit, plus one for each 16 KiB read.
  func step(_ work: inout Int) throws -> Step {
    cores = []
    if version == nil, length > 0, drive.log.fork != fork {
      throw Obstacle("the drive's owner has truncated the drive in the meantime")
    }
    if drive.log.isFrozen { throw Obstacle("the drive's owner has signed two conflicting histories of the drive") }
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

  /// Requests the file list, and the head of the content log along with it, which saves two round trips.
  private func waitForList() throws -> Step {
    if version != nil, let log = try drive.log.has(0) ? try? drive.contents() : namedContents {
      context.logs.want(log, of: drive.key, blocks: [])
    }
    return wait(for: drive.log, DriveLogs.everything)
  }

  private func wait(for log: Hypercore, _ blocks: [Range<UInt64>]) -> Step {
    isLacking = true
    cores.append(context.logs.want(log, of: drive.key, blocks: blocks))
    return .waiting
  }

  // MARK: The list of files

  private func begin() throws -> Bool {
    // The first block can name the log of contents.
    guard try drive.log.has(0), try version?.list.isComparable(with: drive.log) ?? true else { return false }
    try version?.list.check(drive.log)
    try context.kept.claim(drive, isPinned: version != nil)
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
        // The size of a block-mapped content is not known yet. It is checked later, with the hash.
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
      // The list is encrypted, so fetch the whole content log.
      let log = try drive.contents()
      context.logs.want(log, of: drive.key, blocks: [])
      guard log.length > 0 else { throw LogError.blockNotAvailable(index: 0, length: 0) }
      let all = Blob(blockOffset: 0, byteOffset: 0, blockLength: log.length, byteLength: log.byteLength)
      try add(Content(all, in: log), nil, staysInDatabase: true)
    }
    try version?.check(fileCount: fileCount)
    phase = .contents
    return true
  }

  private func add(_ content: Content, _ expected: ModelVersion.File?, staysInDatabase: Bool = false) throws {
    let copy = ContentFetch(content, expected, context, staysInDatabase: staysInDatabase)
    // Two files of a version can name one content, and still claim different hashes.
    guard blobs.insert(content.blob).inserted || version != nil else { return }
    fetches.append(copy)
    byteCount = min(byteCount + content.blob.byteLength, 1 << 62)
    missingByteCount = min(missingByteCount + (try copy.missingByteCount()), 1 << 62)
  }

  /// The beginning of the obstacle for a full disk.
  static let lackOfRoom = "the disk lacks"

  private func checkRoom() throws {
    guard missingByteCount > 0, let folder = try? context.store.fileFolder(), let room = Room.spare(folder.store),
      room < missingByteCount
    else { return }
    isLacking = true
    throw Obstacle("\(Self.lackOfRoom) \((missingByteCount - room) >> 20 + 1) MiB")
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
        // Waiting costs no budget. Otherwise a job with many files that no peer has would be busy forever.
        if !isWorking { work += 1 }
      }
      ahead += min(copy.restByteCount, .max - ahead)
    }
    isLacking = isLacking || unfinished.contains(where: \.isLacking)
    if unfinished.isEmpty, position == fetches.count {
      guard let pin = version?.contents else { return .complete }
      guard try pin.isComparable(with: log) else { return wait(for: log, [pin.length - 1..<pin.length]) }
      try pin.check(log)
      return .complete
    }
    if isLacking || ahead == .max { _ = wait(for: log, wanted) }
    // Keep serving the list: a peer that has fetched it gets the contents from the same node.
    if isLacking { context.logs.want(drive.log, of: drive.key, blocks: nil) }
    return isBusy || work <= 0 ? .working : .waiting
  }

  /// The next content to start; nil if enough are in progress, or if its blob is being fetched for another file.
  private func next(ahead: UInt64, _ unfinished: [ContentFetch], _ work: Int) -> ContentFetch? {
    guard position < fetches.count, work > 0, unfinished.count < 256, ahead < FileFetch.windowByteCount,
      !unfinished.contains(where: { $0.content.blob == fetches[position].content.blob })
    else { return nil }
    position += 1
    return fetches[position - 1]
  }

  private func takeLock(_ log: Hypercore) throws -> Bool {
    if lock == nil { lock = try LogLock(log.key, in: context.store.fileFolder().store) { false } }
    return lock != nil
  }
}
