import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import HypercoreArchive
import Hyperdrive
import Models
import Registry
import RegistryNode

/// Adds to a snapshot the drives that its node does not keep: from the previous snapshot, or else from peers.
struct Backfill {
  private struct Unavailable: Error {}

  let draft: SnapshotDraft
  /// The stores of the new snapshot, of the previous one, and of the node.
  let copy: Corestore, previous: Corestore?, live: Corestore
  let lender: BlockLender

  /// Adds as much as can be had. The caller finds out afterward what is still missing.
  ///
  /// - Parameter version: nil for the newest known state of a drive without versions.
  func add(_ key: Fixed32, _ version: ModelVersion?) throws {
    do {
      let drive = try list(key, length: version?.list.length)
      let (log, files) = (try drive.contents(), try drive.files().collect())
      try version?.list.check(drive.log)
      var small: [Content] = []
      var large: [(Content, Fixed32?)] = []
      for (position, file) in files.enumerated() {
        guard let content = try file.content, try !content.isStored() else { continue }
        let hash = try version?.file(at: position, for: file).hash
        if content.isLarge { large.append((content, hash)) } else { small.append(content) }
      }
      for (content, hash) in large where try !addFile(content, hash, log, of: key) { small.append(content) }
      try addBlocks(small.flatMap { Self.windows($0.blob) }, log, of: key)
      // A block map names further blocks.
      let pieces = try small.filter(\.blob.isBlockMap).flatMap { try $0.blocks() }
      try addBlocks(pieces.map { ($0, UInt64(ContentWriter.blockByteCount)) }, log, of: key)
    } catch
      where error is Unavailable || error is VersionMismatch || error is DriveError || error is LogError
      || error is BeeError
    {}
  }

  private func from(_ store: Corestore?, _ key: Fixed32) throws -> LogCopy? {
    try store.flatMap { try LogCopy(key, from: $0, to: copy) }
  }

  private func list(_ key: Fixed32, length: UInt64?) throws -> Drive {
    let length = try length ?? max(copy.get(key: key).length, from(previous, key)?.source.length ?? 0)
    guard length > 0,
      try from(previous, key)?.copyBlocks(0..<length) == true
        || lender.borrow(of: key, take: { try from(live, key)?.copyBlocks(0..<length) == true })
    else { throw Unavailable() }
    return try Drive(key: key, in: copy).checkout(length)
  }

  private typealias Window = (blocks: Range<UInt64>, byteCount: UInt64)

  private static func windows(_ blob: Blob) -> [Window] {
    let size = max(1, blob.byteLength / max(1, blob.blockLength))
    let count = Int(max(1, BlockLender.windowByteCount / size))
    return stride(from: blob.blocks.lowerBound, to: blob.blocks.upperBound, by: count).map {
      let blocks = ($0..<blob.blocks.upperBound).prefix(count)
      return (blocks, UInt64(blocks.count) * size)
    }
  }

  private func addBlocks(_ windows: [Window], _ log: Hypercore, of drive: Fixed32) throws {
    let saved = try from(previous, log.key)
    var rest = try windows.filter { try saved?.copyBlocks($0.blocks) != true }[...]
    while !rest.isEmpty {
      var (batch, byteCount) = ([Range<UInt64>](), UInt64(0))
      while byteCount < BlockLender.windowByteCount, batch.count < ReadThroughRequest.maximumRangeCount,
        let next = rest.popFirst()
      {
        batch.append(next.blocks)
        byteCount += next.byteCount
      }
      let isCopied = try lender.borrow(batch, of: drive, contents: log.key) {
        try from(live, log.key).map { try batch.allSatisfy($0.copyBlocks) } ?? false
      }
      guard isCopied else { throw Unavailable() }
    }
  }

  /// Returns false if the blocks differ in size, so that only the database can hold them.
  private func addFile(_ content: Content, _ expected: Fixed32?, _ log: Hypercore, of drive: Fixed32) throws -> Bool {
    // Two files of a drive can name the same blocks.
    if try content.isStored() { return true }
    let (blob, saved) = (content.blob, try from(previous, log.key))
    let hasHashes = try saved?.copyHashes(blob.blocks) == true || from(live, log.key)?.copyHashes(blob.blocks) == true
    if hasHashes, try content.blockByteCount() == nil { return false }
    var hash = expected
    if hash == nil, let previous, let saved, saved.source.fork == log.fork {
      hash = try Content(blob, in: saved.source).knownHash(in: previous)
    }
    var file = hash.map { LargeFile(hash: $0, size: blob.byteLength) }
    if !hasHashes || file.map(draft.repository.has) != true {
      file = try draft.add(blob.byteLength, expected: expected) { try fetch(blob, log, of: drive, to: $0) }
    }
    guard let file else { throw Unavailable() }
    guard let size = try content.blockByteCount() else { return false }
    let place = try copy.fileFolder().file(file.hash, byteCount: file.size, blockByteCount: size)
    try copy.write(durability: .relaxed) { try log.leave(FiledBlocks(blob.blocks, in: place)) }
    try draft.show([file])
    return true
  }

  private func fetch(_ blob: Blob, _ log: Hypercore, of drive: Fixed32, to sink: LargeFile.Sink) throws {
    for (window, _) in Self.windows(blob) {
      var rest = window
      let isRead = try lender.borrow([window], of: drive, contents: log.key) {
        guard let node = try from(live, log.key), try node.source.has(rest), try node.copyHashes(rest) else {
          return false
        }
        while let index = rest.first, let bytes = try node.source.soundBlock(index) {
          try sink(bytes[...])
          rest.removeFirst()
        }
        return rest.isEmpty
      }
      guard isRead else { throw Unavailable() }
    }
  }
}
