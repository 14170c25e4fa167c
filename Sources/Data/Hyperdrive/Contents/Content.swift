import Hypercore

/// The content of a file, which is read block by block.
///
/// A block that is not stored makes reading throw `LogError.blockNotAvailable`. Fetch it, and read again.
public struct Content {
  let log: Hypercore
  package let blob: Blob
  private let path: DrivePath

  init(_ blob: Blob, of path: DrivePath, in log: Hypercore) {
    self.log = log
    self.blob = blob
    self.path = path
  }

  /// The number of bytes.
  public func byteCount() throws -> UInt64 { blob.isBlockMap ? try blockMap().byteCount : blob.byteLength }

  /// The blocks that a reader of the whole file needs, in order.
  ///
  /// - Throws: `LogError` when blocks of the list of pieces are missing.
  public func blocks() throws -> [Range<UInt64>] {
    guard blob.isBlockMap else { return blob.blockLength == 0 ? [] : [blob.blocks] }
    return [blob.blocks] + (try blockMap().pieces.map { $0.block..<$0.block + 1 })
  }

  /// Whether the whole content is stored here.
  public func isStored() throws -> Bool {
    guard try log.has(blob.blocks) else { return false }
    return try !blob.isBlockMap || blockMap().pieces.allSatisfy { try log.has($0.block) }
  }

  /// A reader of a part of the content, by default of all.
  ///
  /// - Parameter range: the bytes. What lies beyond the end is ignored.
  public func reader(_ range: Range<UInt64> = 0..<(.max)) throws -> ContentReader {
    let byteCount = try byteCount()
    let range = min(range.lowerBound, byteCount)..<min(range.upperBound, byteCount)
    if blob.isBlockMap { return ContentReader(log, try blockMap().pieces, range) }
    guard range.lowerBound > 0 else {
      return ContentReader(log, path, blob, from: blob.blockOffset, skipping: 0, range)
    }
    let start = blob.byteOffset + range.lowerBound
    guard !range.isEmpty else {
      return ContentReader(log, path, blob, from: blob.blocks.upperBound, skipping: 0, range)
    }
    guard let (block, offset) = try log.seek(bytes: start), blob.blocks.contains(block) else {
      throw DriveError.damagedEntry(path, reason: "byte \(range.lowerBound) of its content cannot be found")
    }
    return ContentReader(log, path, blob, from: block, skipping: offset, range)
  }

  /// All bytes.
  public func bytes() throws -> [UInt8] {
    var reader = try reader()
    var bytes: [UInt8] = []
    while let piece = try reader.next() { bytes.append(contentsOf: piece) }
    return bytes
  }

  /// The blocks that hold the content, in its order.
  func contentBlocks() throws -> [UInt64] {
    try blob.isBlockMap ? blockMap().pieces.map(\.block) : Array(blob.blocks)
  }

  func blockMap() throws -> BlockMap {
    guard blob.blockLength <= BlockMap.blockLimit else {
      throw DriveError.damagedBlockMap(
        reason: "the list itself takes \(blob.blockLength) blocks, more than the limit of \(BlockMap.blockLimit)")
    }
    var map = BlockMap([])
    for index in blob.blocks { try map.add(decoding: log.block(at: index)) }
    return map
  }
}

/// The bytes of a file or of a part of it, in pieces.
public struct ContentReader {
  private enum Blocks {
    /// The blocks of a file that follow each other.
    case following(path: DrivePath, next: UInt64, end: UInt64)
    case named([BlockMap.Piece], next: Int)
  }

  private let log: Hypercore
  private var blocks: Blocks
  private var skipped: UInt64
  private var remaining: UInt64
  /// Whether to go to the end of the last block. Blocks can be empty.
  private let isWhole: Bool
  /// Whether a block counts as missing unless it has its hash. The storage sees to that only for blocks in files.
  package var checksBlocks = false

  fileprivate init(
    _ log: Hypercore, _ path: DrivePath, _ blob: Blob, from block: UInt64, skipping offset: UInt64,
    _ range: Range<UInt64>
  ) {
    self.log = log
    blocks = .following(path: path, next: block, end: blob.blocks.upperBound)
    skipped = offset
    remaining = range.upperBound - range.lowerBound
    isWhole = remaining == blob.byteLength
  }

  fileprivate init(_ log: Hypercore, _ pieces: [BlockMap.Piece], _ range: Range<UInt64>) {
    self.log = log
    var (next, start) = (0, range.lowerBound)
    while next < pieces.count, start >= pieces[next].byteCount {
      start -= pieces[next].byteCount
      next += 1
    }
    blocks = .named(pieces, next: next)
    skipped = start
    remaining = range.upperBound - range.lowerBound
    isWhole = false
  }

  /// Returns the next bytes, which may be none; nil at the end.
  ///
  /// - Throws: `LogError.blockNotAvailable`, after which the reader continues from the same place.
  public mutating func next() throws -> [UInt8]? {
    guard remaining > 0 || isWhole, var block = try nextBlock() else { return nil }
    if skipped > 0 {
      block.removeFirst(Int(min(skipped, UInt64(block.count))))
      skipped = 0
    }
    if isWhole, UInt64(block.count) > remaining, case .following(let path, _, _) = blocks {
      throw DriveError.damagedEntry(path, reason: "its blocks contain more bytes than its recorded size")
    }
    if UInt64(block.count) > remaining { block.removeLast(block.count - Int(remaining)) }
    remaining -= UInt64(block.count)
    return block
  }

  private func block(_ index: UInt64) throws -> [UInt8] {
    guard checksBlocks else { return try log.block(at: index) }
    guard let block = try log.soundBlock(index) else {
      throw LogError.blockNotAvailable(index: index, length: log.length)
    }
    return try log.encryption?.decrypt(block, at: index) ?? block
  }

  private mutating func nextBlock() throws -> [UInt8]? {
    switch blocks {
    case .following(let path, let next, let end):
      guard next < end else {
        guard remaining == 0 else {
          throw DriveError.damagedEntry(path, reason: "its blocks contain fewer bytes than its recorded size")
        }
        return nil
      }
      let block = try block(next)
      blocks = .following(path: path, next: next + 1, end: end)
      return block
    case .named(let pieces, let next):
      guard next < pieces.count else { return nil }
      let block = try block(pieces[next].block)
      guard UInt64(block.count) == pieces[next].byteCount else {
        throw DriveError.damagedBlockMap(
          reason: "the size of block \(pieces[next].block) differs from its size in the list")
      }
      blocks = .named(pieces, next: next + 1)
      return block
    }
  }
}

extension Hypercore {
  /// A block in its stored form; nil when it is missing, or does not have its hash.
  package func soundBlock(_ index: UInt64) throws -> [UInt8]? {
    guard let block = try storedBlock(index) else { return nil }
    return try TreeNode(block: block[...], at: index) == treeNode(at: 2 * index) ? block : nil
  }
}
