/// A file beside a storage that holds blocks, one after the other.
public struct BlockFile: Hashable, Sendable {
  /// What a file system says of a file. Another stamp means that the file may have other bytes.
  public struct Stamp: Hashable, Sendable {
    /// The size in bytes.
    public let byteCount: UInt64
    /// The time of the last change, in nanoseconds since 1970.
    public let modified: Int64

    /// Creates the stamp of a file.
    public init(byteCount: UInt64, modified: Int64) {
      self.byteCount = byteCount
      self.modified = modified
    }
  }

  /// The absolute path.
  public var path: String
  /// The size of each block except the last one, which may be smaller.
  public var blockByteCount: UInt64
  /// What the file system said of the complete file. Nil while it is being written.
  public var stamp: Stamp?
  /// Whether the file is in the store's own folder. Nothing changes it there, so its time does not count.
  package var isOwned = false

  /// Creates the description of a file.
  public init(path: String, blockByteCount: UInt64, stamp: Stamp?) {
    self.path = path
    self.blockByteCount = blockByteCount
    self.stamp = stamp
  }
}

/// Blocks of a log that lie in a file instead of the storage.
///
/// The storage keeps their hashes. It reads a block from the file only if it still has its hash, so a file that was
/// changed, moved or cut counts as missing, and peers can send its blocks again.
public struct FiledBlocks: Hashable, Sendable {
  /// The blocks.
  public var blocks: Range<UInt64>
  /// The file.
  public var file: BlockFile
  /// Where the first of the blocks begins in the file.
  public var offset: UInt64

  /// Creates the place of blocks.
  public init(_ blocks: Range<UInt64>, in file: BlockFile, at offset: UInt64 = 0) {
    self.blocks = blocks
    self.file = file
    self.offset = offset
  }

  /// Where a block begins in the file.
  public func offset(of index: UInt64) -> UInt64 { offset + (index - blocks.lowerBound) * file.blockByteCount }

  /// The part that lies in `range`; nil when there is none.
  public func part(_ range: Range<UInt64>) -> FiledBlocks? {
    let part = blocks.clamped(to: range)
    return part.isEmpty ? nil : FiledBlocks(part, in: file, at: offset(of: part.lowerBound))
  }

  /// These blocks together with those that follow them, if they do so in the same file.
  public func joined(with next: FiledBlocks) -> FiledBlocks? {
    guard file == next.file, blocks.upperBound == next.blocks.lowerBound, offset(of: blocks.upperBound) == next.offset
    else { return nil }
    return FiledBlocks(blocks.lowerBound..<next.blocks.upperBound, in: file, at: offset)
  }
}
