package import ByteCoding
package import Corestore
package import Hypercore
import HypercoreCrypto
import Pipelines
import Synchronization

/// Brings one large content into the store's folder, for a thread that must not wait: that of a node.
///
/// Other threads write and hash. When they fall behind, fewer blocks are asked for, where ``Arrivals`` would block.
/// Blocks that the store has already, in any place, are copied a few at a time. So the same steps continue a cut
/// download, and mend a damaged file from its sound blocks.
package final class FileFetch: BlockTaker {
  /// The two threads. They give way to all others.
  package final class Crew {
    fileprivate let (disk, hasher) = (Crew.thread(), Crew.thread())
    fileprivate let file = DirectFile()

    package init() {}

    private static func thread() -> Pipeline<() -> Void> {
      let thread = Pipeline<() -> Void>(limit: .max) { $0() }
      try? thread.submit(Priority.giveWay)
      return thread
    }
  }

  package enum Step {
    /// The blocks to ask for now; none while the threads are busy.
    case wants(Range<UInt64>)
    case complete(hash: Fixed32)
    /// The writer has cut the content in another way than expected, so the database gets it.
    case irregular
  }

  /// What the threads have done.
  private final class Done: Sendable {
    struct State {
      var (writtenByteCount, hashedByteCount) = (0, 0)
      var isSynced = false
      var hash: Fixed32?
      var failure: (any Error)?
    }
    let state = Mutex(State())
  }

  /// What may be asked for, or wait for the threads.
  package static let windowByteCount = 16 << 20

  private let content: Content
  private let store: Corestore
  private let folder: FileFolder
  private let crew: Crew
  private let part: String
  private let home: FiledBlocks
  private let done = Done()
  private let hash = SHA256()
  /// The first block that the hash lacks.
  private var next: UInt64
  /// The bytes that the threads were given.
  private var (writeByteCount, hashByteCount) = (0, 0)
  /// The newest blocks. Peers ask for them before the disk has them.
  private var recent: [UInt64: ArraySlice<UInt8>] = [:]
  /// Their order, with ``writeByteCount`` after each.
  private var arrivals: [(index: UInt64, end: Int)] = []
  private var (isIrregular, isEnding) = (false, false)

  private var log: Hypercore { content.log }
  /// The bytes that are not hashed yet.
  package var restByteCount: UInt64 { content.blob.byteLength - UInt64(hashByteCount) }
  /// Whether a later ``step(_:)`` may get further even if no block arrives.
  package private(set) var isBusy = true

  /// Takes the blocks that arrive from now on, until ``end()``. The caller has the `LogLock`.
  package init?(_ content: Content, in store: Corestore, crew: Crew) throws {
    guard var home = content.place(in: "") else { return nil }
    (self.content, self.store, self.crew, folder) = (content, store, crew, try store.fileFolder())
    part = content.partName
    home.file = folder.file(part, home.file.blockByteCount)
    (self.home, next) = (home, home.blocks.lowerBound)
    try folder.reservePart(part, content.blob.byteLength)
    try store.receive(with: self, of: content.log)
  }

  /// Leaves later blocks to the database.
  package func end() {
    store.endReceiving(with: self)
    try? crew.disk.submit { [file = crew.file] in try? file.close() }
  }

  // MARK: Blocks

  package func take(_ block: StoredBlock) throws -> FiledBlocks? {
    guard home.blocks.contains(block.index), !isIrregular else { return nil }
    guard let spot = home.spot(of: block, inFileOf: content.blob.byteLength) else {
      isIrregular = true
      return nil
    }
    if !isEnding { try write(block) }
    return spot
  }

  package func didTake() {}

  package func waitingBlock(_ index: UInt64) -> [UInt8]? { recent[index].map(Array.init) }

  private func write(_ block: StoredBlock) throws {
    writeByteCount += block.bytes.count
    recent[block.index] = block.bytes
    arrivals.append((block.index, writeByteCount))
    let piece = (home.file.path, home.offset(of: block.index), block.bytes)
    try onDisk { [file = crew.file] state in
      try file.add(piece)
      try file.flush()
      state.withLock { $0.writtenByteCount += block.bytes.count }
    }
  }

  private func onDisk(_ work: @escaping (borrowing Mutex<Done.State>) throws -> Void) throws {
    try crew.disk.submit { [done, file = crew.file] in
      do { try work(done.state) } catch {
        file.abandon()
        done.state.withLock { $0.failure = $0.failure ?? error }
      }
    }
  }

  // MARK: Steps

  /// - Parameter work: how much may be read from the disk, in units of 16 KiB.
  package func step(_ work: inout Int) throws -> Step {
    let state = done.state.withLock { $0 }
    if let failure = state.failure { throw failure }
    var room: Int {
      Self.windowByteCount - max(writeByteCount - state.writtenByteCount, hashByteCount - state.hashedByteCount)
    }
    var isLacking = false
    while next < home.blocks.upperBound, !isIrregular, !isLacking, room > 0, work > 0 {
      // A transaction that took a block can have failed.
      if let bytes = try log.has(next) ? recent[next] ?? stored(next, &work) : nil {
        try follow(bytes)
      } else {
        isLacking = true
      }
    }
    while let first = arrivals.first, first.end <= min(state.writtenByteCount, writeByteCount - Self.windowByteCount) {
      recent[arrivals.removeFirst().index] = nil
    }
    isBusy = !isLacking || room < Self.windowByteCount
    if isIrregular { return try giveUp() }
    if state.isSynced, let hash = state.hash { return try admit(hash) }
    if next == home.blocks.upperBound, !isEnding { try finish() }
    return .wants((next..<home.blocks.upperBound).prefix(max(0, room) / Int(home.file.blockByteCount)))
  }

  /// A block that the store has from before. One that is damaged is forgotten, so that peers send it again.
  private func stored(_ index: UInt64, _ work: inout Int) throws -> ArraySlice<UInt8>? {
    let place = try store.places(of: index..<index + 1, in: log).first
    // The store checks blocks in files itself.
    guard let bytes = try place == nil ? log.soundBlock(index) : log.storedBlock(index) else {
      try store.write(durability: .relaxed) { try log.clear(index..<index + 1) }
      return nil
    }
    work -= 1 + bytes.count >> 14
    let block = StoredBlock(index: index, bytes: bytes[...])
    isIrregular = home.spot(of: block, inFileOf: content.blob.byteLength) == nil
    guard !isIrregular else { return nil }
    if place?.file != home.file { try write(block) }
    return block.bytes
  }

  private func follow(_ bytes: ArraySlice<UInt8>) throws {
    (next, hashByteCount) = (next + 1, hashByteCount + bytes.count)
    try crew.hasher.submit { [hash, done] in
      hash.update(bytes)
      done.state.withLock { $0.hashedByteCount += bytes.count }
    }
  }

  private func finish() throws {
    isEnding = true
    try crew.hasher.submit { [hash, done] in done.state.withLock { $0.hash = hash.finalize() } }
    try onDisk { [file = crew.file, folder, part] state in
      try file.close()
      try folder.syncPart(part)
      state.withLock { $0.isSynced = true }
    }
  }

  private func admit(_ hash: Fixed32) throws -> Step {
    // Sizes that all fit can still add up to less than the entry says.
    guard restByteCount == 0 else { return try giveUp() }
    let file = folder.file(hash, byteCount: content.blob.byteLength, blockByteCount: home.file.blockByteCount)
    try store.write(durability: .relaxed) {
      try folder.admit(part, as: hash)
      try log.leave(FiledBlocks(home.blocks, in: file))
      try folder.sync()
    }
    try removePart()
    return .complete(hash: hash)
  }

  private func giveUp() throws -> Step {
    isIrregular = true
    let arrived = try store.places(of: home.blocks, in: log).filter { $0.file == home.file }
    try store.write(durability: .relaxed) { for place in arrived { try log.clear(place.blocks) } }
    try removePart()
    return .irregular
  }

  /// The store has deleted it with its last block, if it ever had one.
  private func removePart() throws { try FileFolder.remove(home.file.path) }
}
