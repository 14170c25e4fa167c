public import Hypercore
import SystemPackage

#if canImport(Glibc)
internal import Glibc
#endif

extension BlockFile.Stamp {
  /// What the file system says of an open file; nil unless it is a regular one.
  public init?(descriptor: Int32) {
    var status = stat()
    guard fstat(descriptor, &status) == 0 else { return nil }
    self.init(status)
  }

  package init?(path: String) {
    var status = stat()
    guard stat(path, &status) == 0 else { return nil }
    self.init(status)
  }

  private init?(_ status: stat) {
    guard status.st_mode & S_IFMT == S_IFREG else { return nil }
    let (time, isOverflow) = Int64(status.st_mtim.tv_sec).multipliedReportingOverflow(by: 1_000_000_000)
    self.init(
      byteCount: UInt64(clamping: status.st_size), modified: isOverflow ? 0 : time &+ Int64(status.st_mtim.tv_nsec))
  }
}

extension BlockFile {
  /// Whether a file seems to have the blocks that were left to it.
  public enum Condition: Sendable {
    /// It looks as it did. Each block is hashed before it is used.
    case sound
    /// There is no such file, or it cannot be read: it was moved or removed, or its disk is not mounted.
    case missing
    /// Its size or time is another one.
    case changed
    /// It looks as it did, but a block that was read had other bytes.
    case damaged
  }

  /// What the file system says of the file now. Does not read it.
  public var condition: Condition {
    guard let found = Stamp(path: path) else { return .missing }
    return fits(found) ? .sound : .changed
  }

  private func fits(_ found: Stamp) -> Bool {
    stamp == nil || (isOwned ? found.byteCount == stamp?.byteCount : found == stamp)
  }

  /// Reads `count` bytes at each offset, and stops where the file is too short. Reads nothing when it is not the same
  /// file any more.
  func pieces(at offsets: [UInt64], count: Int) -> [[UInt8]] {
    // Something that waits for a writer can have taken the name.
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
    guard descriptor >= 0 else { return [] }
    defer { close(descriptor) }
    guard let found = Stamp(descriptor: descriptor), fits(found) else { return [] }
    var pieces: [[UInt8]] = []
    for offset in offsets {
      guard let piece = try? FileDescriptor(rawValue: descriptor).bytes(count, from: offset), piece.count == count
      else { break }
      pieces.append(piece)
    }
    return pieces
  }
}
