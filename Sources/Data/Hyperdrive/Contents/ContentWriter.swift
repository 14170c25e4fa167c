public import Hypercore

/// Appends the contents of several files to their log, in few transactions.
///
/// The blocks of a file follow each other, so only one program may write contents at a time. Call ``flush()`` before
/// an entry names a file: then no entry ever points to blocks that do not exist.
final class ContentAppender {
  /// How many bytes are appended in one transaction.
  private static let portionByteCount = 8 << 20

  let log: Hypercore
  private var pending: [[UInt8]] = []
  private var pendingByteCount = 0
  /// The file in which the bytes of the pending blocks lie, and where; nil when they are to be stored.
  private var place: (file: BlockFile, offset: UInt64)?
  /// Where the next block will be; nil before the first one.
  private var end: (block: UInt64, byte: UInt64)?

  init(_ log: Hypercore) { self.log = log }

  /// The place of the next file.
  func nextPlace() -> (block: UInt64, byte: UInt64) {
    if pending.isEmpty { end = (log.length, log.byteLength) }
    return end ?? (log.length, log.byteLength)
  }

  func append(_ block: [UInt8], lyingIn new: (file: BlockFile, offset: UInt64)? = nil) throws {
    if new?.file != place?.file { try flush() }
    if pending.isEmpty { place = new }
    let (index, byte) = end ?? nextPlace()
    end = (index + 1, byte + UInt64(block.count))
    pending.append(block)
    pendingByteCount += block.count
    if pendingByteCount >= Self.portionByteCount { try flush() }
  }

  func flush() throws {
    guard !pending.isEmpty, let end else { return }
    try log.writing {
      guard log.length + UInt64(pending.count) == end.block else { throw DriveError.contentsChanged }
      if let place {
        try log.append(pending, lyingIn: place.file, at: place.offset)
      } else {
        try log.append(pending)
      }
    }
    (pending, pendingByteCount) = ([], 0)
  }
}

/// Writes the content of one file.
public struct ContentWriter {
  /// The size of the blocks into which content is cut.
  public static let blockByteCount = 65_536

  private let appender: ContentAppender
  private(set) var blob: Blob

  /// - Parameter begun: the first blocks of the file, if the log ends with them.
  init(_ appender: ContentAppender, continuing begun: Blob? = nil) {
    self.appender = appender
    let place = appender.nextPlace()
    blob = begun ?? Blob(blockOffset: place.block, byteOffset: place.byte, blockLength: 0, byteLength: 0)
  }

  /// Adds one block to the file, whatever its size.
  public mutating func write(block: [UInt8]) throws {
    try appender.append(block)
    blob.blockLength += 1
    blob.byteLength += UInt64(block.count)
  }

  /// Adds the next block of a file whose bytes stay where they are.
  public mutating func write(block: [UInt8], lyingIn file: BlockFile) throws {
    try appender.append(block, lyingIn: (file, blob.byteLength))
    blob.blockLength += 1
    blob.byteLength += UInt64(block.count)
  }

  /// Adds bytes to the file, in blocks of 64 KiB.
  public mutating func write(_ bytes: [UInt8]) throws {
    for start in stride(from: 0, to: bytes.count, by: Self.blockByteCount) {
      try write(block: Array(bytes[start..<min(start + Self.blockByteCount, bytes.count)]))
    }
  }
}
