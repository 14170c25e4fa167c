internal import ByteCoding
internal import Corestore
internal import Hypercore

/// Moves the contents of small files from a snapshot's database into *packs*, which snapshots share as they do large
/// files.
///
/// A pack is a zstd stream of blocks, each as `fixed32` the key of its log ‖ `uint` its index ‖ `buffer` its bytes.
/// Where a pack ends depends only on the blocks nearby, so a change makes few new packs, at any node.
enum BlockPacks {
  private typealias Block = (log: Fixed32, index: UInt64, bytes: [UInt8]?)

  /// Less than this is not worth a file. It joins the next log, or stays in the database.
  private static let leastByteCount = 64 << 10
  private static let usualByteCount: UInt64 = 2 << 20
  private static let mostByteCount = 8 << 20
  /// The most that a pack can hold, since its last block may be of any size.
  private static let limit = mostByteCount + Hypercore.maximumBlockSize + 64

  /// Takes the blocks of logs out of the database in a folder.
  ///
  /// - Parameter store: gets each pack.
  static func take(
    _ logs: Set<Fixed32>, from folder: String, _ store: ([UInt8]) throws -> LargeFile
  ) throws
    -> [LargeFile]
  {
    guard !logs.isEmpty else { return [] }
    let values = try BlockValues(directory: folder)
    var (packs, blocks, content) = ([LargeFile](), [Block](), [UInt8]())
    func endPack() throws {
      guard content.count >= leastByteCount else { return }
      var compressed: [UInt8] = []
      let frames = FrameWriter { compressed += $0 }
      try content.withUnsafeBytes(frames.write)
      try frames.finish()
      packs.append(try store(compressed))
      try values.set(blocks)
      (blocks, content) = ([], [])
    }
    for log in logs.sorted() {
      try values.read(log) { index, bytes in
        blocks.append((log, index, nil))
        content += Entry(log: log, index: index, bytes: bytes).encoded()
        if content.count >= mostByteCount || endsPack(index, byteCount: bytes.count) { try endPack() }
      }
      try endPack()
    }
    try values.finish()
    return packs
  }

  /// True for about one block in ``usualByteCount``.
  private static func endsPack(_ index: UInt64, byteCount: Int) -> Bool {
    ((index &+ 1) &* 0x9e37_79b9_7f4a_7c15) >> 32 % usualByteCount < byteCount
  }

  /// Puts the blocks back into the database in a folder, and returns the packs that are missing or damaged.
  static func restore(_ packs: [LargeFile], from repository: Repository?, into folder: String) throws -> [LargeFile] {
    guard let repository, !packs.isEmpty else { return packs }
    let values = try BlockValues(directory: folder)
    let lost = try packs.filter { pack in
      var bytes: [UInt8] = []
      guard pack.size <= 2 * limit, try pack.read(in: repository, { bytes += $0 }), let blocks = try? decode(bytes)
      else { return true }
      try values.set(blocks)
      return false
    }
    try values.finish()
    return lost
  }

  private static func decode(_ pack: [UInt8]) throws -> [Block] {
    var rest = pack[...]
    let frames = FrameReader { buffer in
      let piece = rest.prefix(buffer.count)
      buffer.copyBytes(from: piece)
      rest = rest.dropFirst(piece.count)
      return piece.count
    }
    let content = try [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
      count = try frames.read(into: UnsafeMutableRawBufferPointer(buffer))
    }
    try frames.expectEnd()
    return try Content(decoding: content).entries.map { ($0.log, $0.index, $0.bytes) }
  }

  private struct Entry {
    let log: Fixed32, index: UInt64, bytes: [UInt8]

    func encoded() -> [UInt8] { Content(entries: [self]).encoded() }
  }

  private struct Content: CompactCodable {
    var entries: [Entry] = []

    init(entries: [Entry]) { self.entries = entries }

    func encode(into writer: inout Writer) {
      for entry in entries {
        writer.fixed32(entry.log)
        writer.uint(entry.index)
        writer.buffer(entry.bytes)
      }
    }

    init(from reader: inout Reader) throws(DecodingError) {
      while reader.remaining > 0 {
        entries.append(try Entry(log: reader.fixed32(), index: reader.uint(), bytes: reader.buffer()))
      }
    }
  }
}
