internal import ByteCoding

/// The parts of a log's default state that replication needs: cheap checks for changes, and many blocks at once.
extension Hypercore {
  /// A value that changes whenever a process may have changed the core or its default state.
  public struct ContentVersion: Hashable, Sendable {
    let generation: UInt64
    let changes: UInt64

    /// Whether only other processes committed between two versions, to any log.
    public func differsByOthersOnly(from other: ContentVersion) -> Bool { changes == other.changes }

    /// Whether another process may have committed since an earlier version, to any log.
    package func includesOthers(since other: ContentVersion) -> Bool { generation != other.generation }
  }

  /// The current version of the core and its default state. Call it inside a transaction.
  public func contentVersion() throws -> ContentVersion {
    let main = try mainState
    return ContentVersion(generation: context.generation, changes: main.changeCount &+ core.changeCount)
  }

  /// Opens a read-only session on the default state, to receive its events.
  public func observer() throws -> Hypercore {
    guard !isClosed else { throw SessionError.noSessionOnClosedCore }
    return try read("observe") { _ in
      Hypercore(core: core, state: try mainState, keyPair: nil, isReadOnly: true, encryption: encryption)
    }
  }

  /// Which of the 64 · `wordCount` blocks from `start`, a multiple of 64, are stored. Bit i of word w stands for block
  /// start + 64·w + i.
  public func storedBlockWords(from start: UInt64, wordCount: Int) throws -> [UInt64] {
    try read("has") { _ in
      let main = try mainState
      var words = [UInt64](repeating: 0, count: wordCount)
      let range = start..<min(main.length, start &+ 64 * UInt64(wordCount))
      guard start < range.upperBound else { return words }
      for index in try main.blockIndexes(range) {
        words[Int((index - start) >> 6)] |= 1 << ((index - start) & 63)
      }
      return words
    }
  }

  /// Where the storage keeps the default state.
  package var area: AreaID { get throws { try read { _ in try mainState.id } } }

  /// The indexes of the stored blocks in a range, ascending, at most `limit`.
  package func storedBlockIndexes(in range: Range<UInt64>, limit: Int) throws -> [UInt64] {
    try read("has") { _ in try mainState.blockIndexes(range, limit: limit) }
  }

  /// The position of a byte offset, as far as the stored nodes determine it.
  public func seekResult(bytes: UInt64) throws -> MerkleTree.SeekResult {
    guard bytes <= maximumSafeInteger else { throw SessionError.invalidSeek }
    return try read("seek") { _ in
      let main = try mainState
      return try main.tree.seek(bytes: bytes, padding: UInt64(padding), in: main)
    }
  }

  /// Whether all roots of the first `length` blocks are stored. An upgrade from that length needs them.
  public func hasRoots(of length: UInt64) throws -> Bool {
    try read("prove") { _ in
      let main = try mainState
      guard length <= main.length else { return false }
      for root in FlatTree.Roots(from: 0, to: length) where try main.node(at: root) == nil { return false }
      return true
    }
  }

  /// Stores proven blocks, also in a frozen log: they belong to the head that it has.
  package func store(_ blocks: [StoredBlock], nodes: [TreeNode]) throws {
    try write("apply") {
      try mainState.store(blocks, nodes: nodes)
    }
  }
}
