public import Hypercore

/// Contents whose bytes stay in files of this machine, so that the store need not have them, too.
extension Content {
  /// Whether the bytes can lie in a file as they are: they are neither encrypted nor shared between files.
  public var fitsFiles: Bool { log.encryption == nil && !blob.isBlockMap && blob.blockLength > 0 }

  /// Whether other bytes are the same. The hashes of the blocks are enough, so the content itself can be missing.
  ///
  /// - Parameter next: returns the next bytes; nil at the end.
  /// - Returns: false also when hashes are missing.
  public func isEqual(to next: () throws -> [UInt8]?) throws -> Bool {
    guard fitsFiles else { return false }
    var rest: ArraySlice<UInt8> = []
    // Blocks are hashed faster together.
    for start in stride(from: blob.blocks.lowerBound, to: blob.blocks.upperBound, by: 4) {
      var (nodes, blocks) = ([TreeNode](), [ArraySlice<UInt8>]())
      for index in (start..<blob.blocks.upperBound).prefix(4) {
        guard let leaf = try log.treeNode(at: 2 * index), leaf.size <= Hypercore.maximumBlockSize else { return false }
        while rest.count < leaf.size {
          guard let more = try next() else { return false }
          if rest.isEmpty { rest = more[...] } else { rest += more }
        }
        nodes.append(leaf)
        blocks.append(rest.prefix(Int(leaf.size)))
        rest = rest.dropFirst(Int(leaf.size))
      }
      guard zip(Leaf.all(blocks), nodes).allSatisfy({ $0.matches($1) }) else { return false }
    }
    return try rest.isEmpty && next() == nil
  }

  /// The size of all blocks except the last one; nil when they differ, or when hashes are missing.
  package func blockByteCount() throws -> UInt64? {
    guard let size = try log.treeNode(at: 2 * blob.blockOffset)?.size else { return nil }
    for index in blob.blocks.dropFirst() {
      guard let next = try log.treeNode(at: 2 * index)?.size else { return nil }
      guard next == size || next < size && index + 1 == blob.blocks.upperBound else { return nil }
    }
    return size
  }

  /// Leaves the bytes to a file that has the same ones, and deletes them from the store.
  ///
  /// - Returns: false when the blocks do not fit into a file, so that the store keeps them.
  @discardableResult
  public func leave(to path: String, _ stamp: BlockFile.Stamp) throws -> Bool {
    guard fitsFiles, let size = try blockByteCount() else { return false }
    let place = FiledBlocks(blob.blocks, in: BlockFile(path: path, blockByteCount: size, stamp: stamp))
    if try !log.filedBlocks().contains(place) { try log.leave(place) }
    return true
  }

  /// Whether bytes were left to files, even if those do not have them any more.
  func liesInFiles() throws -> Bool { try log.filedBlocks().contains { $0.blocks.overlaps(blob.blocks) } }

  /// All blocks as they would lie in a file of their own; nil when they do not fit into one.
  ///
  /// Works before anything of the content is known. A writer with blocks of other sizes is noticed when they arrive.
  public func place(in path: String) -> FiledBlocks? {
    guard fitsFiles else { return nil }
    let size = Self.likelyBlockSize(blob.blocks.count, Int(blob.byteLength))
    return FiledBlocks(blob.blocks, in: BlockFile(path: path, blockByteCount: size, stamp: nil))
  }
}
