package import ByteCoding
package import Corestore
package import Hypercore

/// The SHA-256 of contents, by which equal ones are found in other drives.
extension Content {
  /// Contents from this size on lie in a file of the store's folder, and not in its database.
  package static let ownFileByteCount: UInt64 = 1 << 20

  package init(_ blob: Blob, in log: Hypercore) { self.init(blob, of: .root, in: log) }

  /// The runs of its blocks that lie in files.
  package func places(in store: Corestore) throws -> [FiledBlocks] { try store.places(of: blob.blocks, in: log) }

  /// The file of the store's folder into which it is fetched.
  package var partName: String { "\(FileFolder.partPrefix(log))\(blob.blockOffset)" }

  /// The room that an earlier download has taken for it.
  package func partByteCount(in store: Corestore) throws -> UInt64 {
    Room.taken(by: try store.fileFolder().path(partName))
  }

  /// The file of the store's folder that has this content and no other, unless it is known to be damaged.
  package func ownFile(in store: Corestore) throws -> BlockFile? {
    guard fitsFiles, let place = try places(in: store).first, place.blocks == blob.blocks,
      place.file.isOwned, place.file.stamp?.byteCount == blob.byteLength, place.file.condition == .sound,
      !FileFolder.hasNotedDamage(place.file.path)
    else { return nil }
    return place.file
  }

  /// The hash, if that needs no reading: it is the name of the file, or was noted.
  package func knownHash(in store: Corestore) throws -> Fixed32? {
    let named = try ownFile(in: store).flatMap { Hex.decode($0.path.suffix(64)) }
    return try (named ?? log.local(hashKey)).flatMap { Fixed32($0) }
  }

  package func note(hash: Fixed32) throws {
    try log.context.write(durability: .relaxed) { try log.setLocal(hashKey, hash.bytes) }
  }

  private var hashKey: [UInt8] {
    let numbers = [log.fork, blob.blockOffset, blob.blockLength, blob.byteLength, blob.isBlockMap ? 1 : 0]
    return "sha256".utf8 + Writer.bytes { writer in for number in numbers { writer.uint(number) } }
  }

  /// The offsets in the log that ``adopt(_:in:)`` must be able to find: proofs of these two places have all that it needs.
  package var borders: [UInt64] { [blob.byteOffset, blob.byteOffset + blob.byteLength].filter { $0 < log.byteLength } }

  /// Takes the blocks of an equal content, so that no peer need send them. A file is not even read: the hash of a
  /// block does not depend on its place.
  ///
  /// - Returns: false unless the signed tree of this log proves them.
  package func adopt(_ twin: Content, in store: Corestore) throws -> Bool {
    guard fitsFiles, twin.fitsFiles, blob.blockLength == twin.blob.blockLength else { return false }
    let file = try twin.ownFile(in: store)
    guard file != nil || twin.blob.byteLength < Self.ownFileByteCount else { return false }
    var (nodes, tops, blocks) = ([TreeNode](), [TreeNode](), [StoredBlock]())
    for (index, other) in zip(blob.blocks, twin.blob.blocks) {
      guard let leaf = try twin.log.treeNode(at: 2 * other) else { return false }
      var node = TreeNode(index: 2 * index, size: leaf.size, hash: leaf.hash)
      nodes.append(node)
      while let left = tops.last, left.index == FlatTree.sibling(node.index) {
        node = TreeNode(parentOf: tops.removeLast(), node)
        nodes.append(node)
      }
      tops.append(node)
      guard file == nil else { continue }
      guard let bytes = try twin.log.soundBlock(other) else { return false }
      blocks.append(StoredBlock(index: index, bytes: bytes[...]))
    }
    return try store.write(durability: .relaxed) {
      // Another process may have deleted the file since.
      guard try tops.allSatisfy({ try log.treeNode(at: $0.index) == $0 }), try twin.ownFile(in: store) == file else {
        return false
      }
      try log.store(proven: blocks, nodes: nodes)
      if let file { try log.leave(FiledBlocks(blob.blocks, in: file)) }
      return true
    }
  }
}

extension FileFolder {
  /// How the names of a log's parts begin.
  package static func partPrefix(_ log: Hypercore) -> String { downloadPrefix + log.key.description.prefix(8) + "-" }
}
