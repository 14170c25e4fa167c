import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import IndexEncoder

/// The blocks of contents that a killed or failed change has appended, and that no version lists.
///
/// The next change uses those that it would write again, and deletes the others. So an import that is repeated gives
/// the same log as one that was never interrupted. Only one such object may exist for a drive at a time.
package final class UnlistedBlocks {
  /// What the logs were like before the first of the blocks. The store keeps it with the contents.
  private struct Mark: Equatable {
    let fork, version, start: UInt64
  }

  private static let key = Array("unlisted".utf8)

  private let drive: Drive
  private let log: Hypercore
  private var mark: Mark?
  /// The blocks of an earlier run that have not been compared yet.
  private var rest: Range<UInt64> = 0..<0

  package init(_ drive: Drive) throws {
    self.drive = drive
    log = try drive.contents()
    guard let bytes = try log.local(Self.key) else { return }
    var reader = Reader(bytes.span.bytes)
    let mark = Mark(fork: try reader.uint(), version: try reader.uint(), start: try reader.uint())
    self.mark = mark
    if mark == now(start: mark.start), mark.start <= log.length { rest = mark.start..<log.length } else { try delete() }
  }

  private func now(start: UInt64) -> Mark {
    Mark(fork: drive.log.fork + log.fork, version: drive.version, start: start)
  }

  /// About how many bytes a repeated change need not write again.
  package func byteCount() throws -> UInt64 {
    try rest.isEmpty ? 0 : log.byteLength - log.byteOffset(of: rest.lowerBound)
  }

  /// Call it before each append.
  package func willAppend() throws {
    guard mark == nil else { return }
    let mark = now(start: log.length)
    let bytes = Writer.bytes { writer in for number in [mark.fork, mark.version, mark.start] { writer.uint(number) } }
    // The commit that appends waits for the disk, and then this one is there, too.
    try drive.store.write(durability: .relaxed) { try log.setLocal(Self.key, bytes) }
    self.mark = mark
  }

  /// The content of the next file for the database, if the earlier run has written it or its beginning.
  package func resume(_ file: SourceFile, in batch: DriveBatch) throws -> Blob? {
    guard let start = try firstInDatabase() else { return nil }
    var blob = Blob(blockOffset: start, byteOffset: try log.byteOffset(of: start), blockLength: 0, byteLength: 0)
    let next = try file.open()
    while let block = try next() {
      if blob.blocks.upperBound == rest.upperBound, batch.contents.nextPlace().block == rest.upperBound {
        rest = 0..<0
        var writer = ContentWriter(batch.contents, continuing: blob)
        try writer.write(block: block)
        while let block = try next() { try writer.write(block: block) }
        return writer.blob
      }
      guard rest.contains(blob.blocks.upperBound), try log.get(blob.blocks.upperBound) == block else {
        // This is another change. Their room may be needed for it; large files can still be found by their hash.
        let filed = try drive.store.places(of: rest, in: log).map(\.blocks)
        try drive.store.free((filed + [0..<start]).gaps(upTo: rest.upperBound), of: log)
        rest = 0..<0
        return nil
      }
      blob.blockLength += 1
      blob.byteLength += UInt64(block.count)
    }
    rest = blob.blocks.upperBound..<rest.upperBound
    return blob
  }

  private func firstInDatabase() throws -> UInt64? {
    while !rest.isEmpty, let index = try log.storedBlockIndexes(in: rest, limit: 1).first {
      guard let place = try drive.store.places(of: index..<index + 1, in: log).first else { return index }
      rest = min(place.blocks.upperBound, rest.upperBound)..<rest.upperBound
    }
    rest = 0..<0
    return nil
  }

  /// Deletes the blocks that are still unlisted. Call it after the change.
  package func delete() throws {
    guard let mark = mark.take() else { return }
    // After a truncation, other blocks have these numbers.
    if mark.fork == now(start: 0).fork, mark.version <= drive.version {
      var listed = [0..<mark.start]
      var changes = try drive.bee.history(.init(gte: Int64(mark.version)))
      while let change = try changes.next() {
        if change.kind != .delete { listed += try DriveFile(change.entry, in: drive).content?.blocks() ?? [] }
      }
      let unlisted = listed.gaps(upTo: log.length)
      if !unlisted.isEmpty { try drive.store.free(unlisted, of: log) }
    }
    try drive.store.write(durability: .relaxed) { try log.setLocal(Self.key, nil) }
  }
}
