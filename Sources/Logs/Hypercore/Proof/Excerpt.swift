package import ByteCoding

/// A signed head of a log, with some of its blocks and the hashes that tie them to it. Whoever knows the key of the log can
/// check it, without a store. A decoded excerpt has been checked.
///
/// ```
/// key(32) ‖ manifest ‖ uint fork ‖ uint length ‖ buffer signature ‖ array(node) ‖ uint count ‖ (uint index ‖ buffer block)…
/// ```
///
/// The nodes are the roots, and the siblings on the way from each block to its root.
package final class Excerpt: ReadableLog {
  package let key: Fixed32
  package let manifest: Manifest
  package let tree: MerkleTree
  package let blocks: [UInt64: [UInt8]]
  private let signature: [UInt8]?
  private let nodes: [UInt64: TreeNode]

  /// - Throws: ``LogError`` or ``MerkleError`` when the log lacks a block, a node or its manifest.
  package init(of log: Hypercore, blocks indexes: some Sequence<UInt64>) throws {
    guard let manifest = log.manifest else { throw MerkleError.invalidManifest }
    (key, self.manifest) = (log.key, manifest)
    (tree, signature, blocks, nodes) = try log.read("prove") { _ in
      let main = try log.mainState
      var (blocks, nodes) = ([UInt64: [UInt8]](), NodeTable(main.tree.roots))
      for index in indexes {
        guard index < main.length, let block = try main.block(at: index) else {
          throw LogError.blockNotAvailable(index: index, length: main.length)
        }
        blocks[index] = block
        var position = 2 * index
        // From a sibling that is known, another block has gone the rest of the way.
        while !main.tree.roots.contains(where: { $0.index == position }),
          nodes.node(at: FlatTree.sibling(position)) == nil
        {
          nodes.insert([try main.requiredNode(at: FlatTree.sibling(position))])
          position = FlatTree.parent(position)
        }
      }
      return (main.tree, try main.signature(), blocks, nodes.nodes)
    }
  }

  /// The excerpt with the blocks that `body` reads.
  package convenience init(of log: Hypercore, reading body: (any ReadableLog) throws -> Void) throws {
    let noted = NotedLog(log, length: log.length)
    try body(noted)
    try self.init(of: log, blocks: noted.indexes)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (key, manifest) = (try reader.fixed32(), try reader.value())
    let (fork, length) = (try reader.uint(), try reader.uint())
    signature = try reader.optionalBuffer()
    let table = NodeTable(try reader.array(minimumSize: TreeNode.minimumSize) as [TreeNode])
    var blocks: [UInt64: [UInt8]] = [:]
    for _ in 0..<(try reader.count(minimumSize: 2)) { blocks[try reader.uint()] = try reader.buffer() }
    guard length <= maximumSafeInteger, let tree = try? MerkleTree(length: length, fork: fork, from: table),
      manifest.matches(key), Verifier(key: key, manifest: manifest).accepts(tree, signature: signature)
    else { throw .invalid("A log cannot be verified: its head is not validly signed for the log's key") }
    for (index, block) in blocks {
      var node = index < length ? TreeNode(block: block, at: index) : nil
      while let lower = node, !tree.roots.contains(where: { $0.index == lower.index }) {
        node = table.node(at: FlatTree.sibling(lower.index)).flatMap { try? TreeNode(parentOf: lower, untrusted: $0) }
      }
      guard let node, tree.roots.contains(node) else {
        throw .invalid("Block \(index) does not match the log's signed hashes")
      }
    }
    (self.tree, self.blocks, nodes) = (tree, blocks, table.nodes)
  }

  package var length: UInt64 { tree.length }
  package var fork: UInt64 { tree.fork }

  package func block(at index: UInt64) throws -> [UInt8] {
    guard let block = blocks[index] else { throw LogError.blockNotAvailable(index: index, length: length) }
    return block
  }

  package func snapshot() -> any ReadableLog { self }

  /// Stores the blocks that a copy of the log lacks. Each must lead to the head of that copy, whatever the excerpt's is.
  ///
  /// - Returns: their indexes.
  package func store(in log: Hypercore) throws -> [UInt64] {
    try log.context.write(durability: .relaxed) {
      try blocks.keys.sorted().filter { index in
        guard index < log.length, try !log.has(index), let value = blocks[index] else { return false }
        var (siblings, position) = ([TreeNode](), 2 * index)
        for _ in 0..<(try log.missingNodes(block: index)) {
          guard let sibling = nodes[FlatTree.sibling(position)] else { return false }
          siblings.append(sibling)
          position = FlatTree.parent(position)
        }
        return try log.apply(Proof(fork: fork, block: .init(index: index, value: value, nodes: siblings)))
      }
    }
  }
}

extension Excerpt: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(key)
    writer.value(manifest)
    writer.uint(fork)
    writer.uint(length)
    writer.optionalBuffer(signature)
    writer.array(nodes.values.sorted { $0.index < $1.index })
    writer.uint(UInt64(blocks.count))
    for (index, block) in blocks.sorted(by: { $0.key < $1.key }) {
      writer.uint(index)
      writer.buffer(block)
    }
  }
}

/// The beginning of a log, and which of its blocks were read.
package final class NotedLog: ReadableLog {
  package let length: UInt64
  package private(set) var indexes: Set<UInt64> = []
  /// Makes the error for a missing block.
  package var onLack: (() -> any Error)?
  package let log: any ReadableLog

  package init(_ log: any ReadableLog, length: UInt64) { (self.log, self.length) = (log, length) }

  package var fork: UInt64 { log.fork }

  package func block(at index: UInt64) throws -> [UInt8] {
    indexes.insert(index)
    do { return try log.block(at: index) } catch let error as LogError { throw onLack?() ?? error }
  }

  package func snapshot() -> any ReadableLog { self }
}
