import ByteCoding
import Glibc
import Hypercore
import Hyperdrive

/// What a file system says of a file, by which a change is noticed without reading it.
struct FileStamp: Equatable {
  private let fields: [UInt64]
  /// The part that the store notes of a file which has blocks.
  let blockStamp: BlockFile.Stamp
  private let newestChange: Int

  init(_ status: stat) {
    func nanoseconds(_ time: timespec) -> UInt64 {
      UInt64(bitPattern: Int64(time.tv_sec)) &* 1_000_000_000 &+ UInt64(bitPattern: Int64(time.tv_nsec))
    }
    fields = [
      UInt64(status.st_dev), UInt64(status.st_ino), UInt64(bitPattern: Int64(status.st_size)),
      nanoseconds(status.st_mtim), nanoseconds(status.st_ctim),
    ]
    blockStamp = BlockFile.Stamp(
      byteCount: UInt64(status.st_size), modified: Int64(bitPattern: nanoseconds(status.st_mtim)))
    newestChange = max(status.st_mtim.tv_sec, status.st_ctim.tv_sec)
  }

  /// Whether a later change is sure to have another time. Clocks of file systems can be coarse.
  var isSettled: Bool { newestChange + 2 < time(nil) }

  func encoded(_ sequence: UInt64) -> [UInt8] {
    Writer.bytes { writer in
      for field in fields { writer.uint64(field) }
      writer.uint64(sequence)
    }
  }

  /// The entry that an encoded stamp belongs to, if it is the same stamp.
  fileprivate func sequence(in bytes: [UInt8]) -> UInt64? {
    let expected = encoded(0)
    guard bytes.count == expected.count, bytes.dropLast(8) == expected.dropLast(8) else { return nil }
    return bytes.suffix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }
  }
}

/// The stamps of imported files. The store keeps them with the drive; peers never see them.
struct StampTable {
  private let drive: Drive

  init(_ drive: Drive) { self.drive = drive }

  private func key(_ path: DrivePath) -> [UInt8] { Array("import".utf8) + path.bytes }

  /// The block that wrote the entry of a file which has not changed since; nil when it may have.
  func sequence(of path: DrivePath, _ stamp: FileStamp) throws -> UInt64? {
    try drive.log.local(key(path)).flatMap { stamp.sequence(in: $0) }
  }

  /// Notes the stamps of files that the drive has now.
  func note(_ stamps: [DrivePath: FileStamp]) throws {
    try drive.log.writing {
      for (path, stamp) in stamps where stamp.isSettled {
        guard let file = try drive.file(path), try sequence(of: path, stamp) != file.sequence else { continue }
        try drive.log.setLocal(key(path), stamp.encoded(file.sequence))
      }
    }
  }
}
