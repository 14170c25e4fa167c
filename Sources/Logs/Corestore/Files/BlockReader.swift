import Hypercore
import HypercoreCrypto

/// Reads blocks from files, and checks them against their leaves.
///
/// When blocks are asked for in order, it reads a few ahead, because they are hashed faster together.
struct BlockReader {
  enum Result: Equatable {
    case block([UInt8])
    /// The file is gone, or has another size or time.
    case missing
    /// The file looks the same, and has other bytes.
    case damaged
  }

  private typealias Block = (leaf: TreeNode, bytes: [UInt8])

  /// Where one reader, such as a peer, will probably continue.
  private struct Cursor {
    let file: BlockFile
    let index: UInt64
    let ahead: [Block]
  }

  // These two keep the blocks that wait within 12 MiB.
  private static let cursorLimit = 4
  private static let largestAheadByteCount = 1 << 20

  /// The least recently used one comes first.
  private var cursors: [Cursor] = []

  /// The number of blocks that were read ahead and wait.
  var aheadCount: Int { cursors.reduce(0) { $0 + $1.ahead.count } }

  mutating func read(_ leaf: TreeNode, in place: FiledBlocks) -> Result {
    let index = leaf.index / 2
    let cursor = cursors.firstIndex { $0.index == index && $0.file == place.file }.map { cursors.remove(at: $0) }
    var blocks = cursor?.ahead ?? []
    if blocks.first?.leaf != leaf || place.file.condition != .sound {
      let count = cursor != nil && leaf.size <= Self.largestAheadByteCount ? MerkleHash.laneCount : 1
      blocks = Self.load((index..<place.blocks.upperBound).prefix(count), ofSize: Int(leaf.size), in: place)
    }
    guard let first = blocks.first else { return .missing }
    guard first.leaf == leaf else { return .damaged }
    if cursors.count == Self.cursorLimit { cursors.removeFirst() }
    cursors.append(Cursor(file: place.file, index: index + 1, ahead: Array(blocks.dropFirst())))
    return .block(first.bytes)
  }

  /// Stops before a block that is shorter, as the last one of a file is, or that cannot be read.
  private static func load(_ indices: Range<UInt64>, ofSize size: Int, in place: FiledBlocks) -> [Block] {
    let contents = place.file.pieces(at: indices.map { place.offset(of: $0) }, count: size)
    let hashed = HashedBlock.all(zip(indices, contents).map { StoredBlock(index: $0, bytes: $1[...]) })
    return zip(hashed, contents).map { ($0.leaf, $1) }
  }
}
