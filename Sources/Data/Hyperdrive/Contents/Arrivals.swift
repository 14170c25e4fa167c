package import ByteCoding
package import Corestore
package import Hypercore
import HypercoreCrypto
import Pipelines

/// The large files of a download: their blocks go into files as they arrive, and never into the database.
///
/// Other threads write them, hash them, and write a second copy if one is wanted. Hash and copy need the blocks in
/// order. What comes much too early is read from the disk at the end.
package final class Arrivals: BlockTaker {
  package final class File {
    package let content: Content
    /// The file into which the blocks go. The store lists those that have, so a download that was cut goes on.
    package let home: FiledBlocks
    fileprivate let copy: String?
    fileprivate let hash: SHA256?
    /// Makes both files, with their size. Nil once that is done.
    fileprivate var create: (() throws -> Void)?
    /// The first block that hash and copy lack.
    fileprivate var next: UInt64

    /// - Parameter home: see ``Content/place(in:)``. A file of the store's folder is hashed.
    package init(_ content: Content, home: FiledBlocks, copy: String?, create: @escaping () throws -> Void) {
      (self.content, self.home, self.copy, self.create) = (content, home, copy, create)
      hash = home.file.isOwned ? SHA256() : nil
      next = home.blocks.lowerBound
    }
  }

  private static let earlyByteLimit = 12 << 20

  private let store: Corestore
  private let log: Hypercore
  /// In the order of their blocks, which do not overlap.
  private let files: [File]
  private let (homes, copies) = (DiskWriter(), DiskWriter())
  private let hasher = Pipeline<[(SHA256, ArraySlice<UInt8>)]>(limit: 4) {
    for (hash, bytes) in $0 { hash.update(bytes) }
  }
  private var unhashed: [(SHA256, ArraySlice<UInt8>)] = []
  private var early: [UInt64: ArraySlice<UInt8>] = [:]
  private var earlyByteCount = 0
  /// Why no more blocks can be written.
  package private(set) var failure: (any Error)?

  /// Takes the blocks that arrive from now on, until ``end()``.
  ///
  /// - Parameter onRead: called with the number of bytes of an earlier run that were checked.
  package init(_ files: [File], of log: Hypercore, in store: Corestore, onRead: (Int) -> Void) throws {
    (self.store, self.log) = (store, log)
    self.files = files.sorted { $0.home.blocks.lowerBound < $1.home.blocks.lowerBound }
    for file in self.files {
      // The store hears of a block before the disk has it.
      var lost: [Range<UInt64>] = []
      for index in try arrived(file).joined() {
        guard let block = try log.storedBlock(index) else {
          lost.append(index..<index + 1)
          continue
        }
        if index == file.next { try follow(block[...], of: file) }
        try didTake()
        onRead(block.count)
      }
      if !lost.isEmpty { try store.write { for range in lost.joiningNeighbours() { try log.clear(range) } } }
    }
    try store.receive(with: self, of: log)
  }

  /// Leaves later blocks to the database, and waits until the earlier ones are in their files.
  package func end() throws {
    store.endReceiving()
    (early, earlyByteCount) = ([:], 0)
    try drain()
  }

  private func drain() throws {
    try didTake()
    try homes.drain()
    try copies.drain()
    try hasher.drain()
  }

  private func arrived(_ file: File) throws -> [Range<UInt64>] {
    try store.places(of: file.home.blocks, in: log).filter { $0.file == file.home.file }.map(\.blocks)
  }

  // MARK: While blocks arrive

  package func take(_ block: StoredBlock) throws -> FiledBlocks? {
    var (low, high) = (0, files.count)
    while low < high {
      let middle = (low + high) / 2
      if files[middle].home.blocks.upperBound <= block.index { low = middle + 1 } else { high = middle }
    }
    guard low < files.count, let spot = files[low].home.spot(of: block, inFileOf: files[low].content.blob.byteLength)
    else { return nil }
    try noting { try take(block, at: spot, of: files[low]) }
    return spot
  }

  private func take(_ block: StoredBlock, at spot: FiledBlocks, of file: File) throws {
    try create(file)
    try homes.write(block.bytes, to: spot.file.path, at: spot.offset)
    guard file.hash != nil || file.copy != nil else { return }
    if block.index > file.next, earlyByteCount < Self.earlyByteLimit, early[block.index] == nil {
      // A slice would keep all that came with it in memory.
      early[block.index] = Array(block.bytes)[...]
      earlyByteCount += block.bytes.count
    }
    guard block.index == file.next else { return }
    try follow(block.bytes, of: file)
    while file.home.blocks.contains(file.next), let bytes = early.removeValue(forKey: file.next) {
      earlyByteCount -= bytes.count
      try follow(bytes, of: file)
    }
  }

  package func didTake() throws {
    try noting {
      try homes.begin()
      try copies.begin()
      defer { unhashed = [] }
      if !unhashed.isEmpty { try hasher.submit(unhashed) }
    }
  }

  private func noting(_ body: () throws -> Void) throws {
    do { try body() } catch {
      failure = failure ?? error
      throw error
    }
  }

  private func create(_ file: File) throws {
    try file.create?()
    file.create = nil
  }

  /// Gives hash and copy their next block.
  private func follow(_ bytes: ArraySlice<UInt8>, of file: File) throws {
    try create(file)
    if let hash = file.hash { unhashed.append((hash, bytes)) }
    if let copy = file.copy { try copies.write(bytes, to: copy, at: file.home.offset(of: file.next)) }
    file.next += 1
  }

  // MARK: Afterwards

  package enum Outcome {
    /// The files have all bytes, but are not synced.
    case complete(hash: Fixed32?)
    /// The writer has cut the content in another way than expected, so the database has it.
    case stored
  }

  /// Adds what the files lack of a content that is stored: the blocks that were elsewhere before, or came too early.
  ///
  /// - Throws: `LogError` when one of them is damaged.
  package func complete(_ file: File, onRead: (Int) -> Void) throws -> Outcome {
    let arrived = try arrived(file)
    guard try file.content.blockByteCount() == file.home.file.blockByteCount else {
      for blocks in arrived { try log.takeBack(blocks) }
      return .stored
    }
    var rest = arrived[...]
    for index in file.next..<file.home.blocks.upperBound {
      rest = rest.drop { $0.upperBound <= index }
      let isHome = rest.first?.contains(index) == true
      if isHome, file.hash == nil, file.copy == nil {
        file.next += 1
        continue
      }
      guard let block = try isHome ? log.storedBlock(index) : log.soundBlock(index) else {
        throw LogError.blockNotAvailable(index: index, length: log.length)
      }
      try follow(block[...], of: file)
      if !isHome { try homes.write(block[...], to: file.home.file.path, at: file.home.offset(of: index)) }
      try didTake()
      onRead(block.count)
    }
    try drain()
    return .complete(hash: file.hash?.finalize())
  }
}
