internal import CZstd

/// Splits a stream of bytes into frames and decompresses them one by one.
public final class FrameScanner {
  public struct Frame: Sendable {
    /// The position of its first byte in the stream.
    public let offset: UInt64
    /// The number of bytes in the stream.
    public let size: Int
    /// The decompressed content; nil for a skippable frame.
    public let content: [UInt8]?
    /// The bytes of a skippable frame with its header; empty for others.
    public let skippable: [UInt8]
  }

  private static let initialSize = 1 << 18

  private let source: (UnsafeMutableRawBufferPointer) throws -> Int
  private let decompressor: FrameDecompressor
  /// The maximum size of a frame in the stream.
  private let limit: Int
  private var buffer = [UInt8](repeating: 0, count: initialSize)
  private var start = 0
  private var end = 0
  private var isAtEnd = false
  /// The position in the stream of the next frame.
  public private(set) var offset: UInt64 = 0

  /// Makes a scanner for frames with at most `limit` bytes of content.
  ///
  /// - Parameter source: fills a buffer with more bytes of the stream, and returns their number; 0 at the end.
  public init(limit: Int, _ source: @escaping (UnsafeMutableRawBufferPointer) throws -> Int) {
    self.source = source
    self.limit = ZSTD_compressBound(limit) + 64
    decompressor = FrameDecompressor(limit: limit)
  }

  /// Returns the next frame; nil at the end of the stream.
  ///
  /// - Throws: ``FrameError``, or the error of the source.
  public func next() throws -> Frame? {
    if start == end, try !fill() { return nil }
    let size = try frameSize()
    let frame = try buffer.withUnsafeBytes { bytes in
      let bytes = UnsafeRawBufferPointer(rebasing: bytes[start..<start + size])
      let isSkippable = Self.isSkippable(bytes)
      return Frame(
        offset: offset, size: size, content: isSkippable ? nil : try decompressor.content(of: bytes, at: offset),
        skippable: isSkippable ? Array(bytes) : [])
    }
    start += size
    offset += UInt64(size)
    return frame
  }

  private static func isSkippable(_ bytes: UnsafeRawBufferPointer) -> Bool {
    bytes.count >= 4 && UInt32(littleEndian: bytes.loadUnaligned(as: UInt32.self)) & 0xffff_fff0 == 0x184d_2a50
  }

  /// The size of the frame at `start`. Reads until the whole frame is in the buffer.
  private func frameSize() throws -> Int {
    while true {
      let result = buffer.withUnsafeBytes {
        ZSTD_findFrameCompressedSize($0.baseAddress.unsafelyUnwrapped + start, end - start)
      }
      if ZSTD_isError(result) == 0 {
        guard result <= limit else { throw tooLarge() }
        return result
      }
      guard ZSTD_getErrorCode(result) == ZSTD_error_srcSize_wrong else {
        if offset == 0, ZSTD_getErrorCode(result) == ZSTD_error_prefix_unknown { throw FrameError.notCompressed }
        throw FrameError.damaged(offset: offset, detail: String(cString: ZSTD_getErrorName(result)))
      }
      guard end - start <= limit else { throw tooLarge() }
      // Scanning a frame again from its beginning costs little when the available bytes have at least doubled.
      if try !fill(doubling: true) { throw FrameError.truncated(offset: offset + UInt64(end - start)) }
    }
  }

  private func tooLarge() -> FrameError {
    .damaged(offset: offset, detail: "a frame is larger than \(limit) bytes")
  }

  /// Reads more bytes. With `doubling`, reads until the number of available bytes has doubled or the stream ends.
  private func fill(doubling: Bool = false) throws -> Bool {
    if start == end {
      start = 0
      end = 0
    }
    let wanted = doubling ? 2 * (end - start) : 1
    let before = end - start
    while end - start < wanted, !isAtEnd {
      if end == buffer.count { makeRoom() }
      let count = try buffer.withUnsafeMutableBytes { bytes in
        try source(UnsafeMutableRawBufferPointer(rebasing: bytes[end...]))
      }
      end += count
      isAtEnd = count == 0
    }
    return end - start > before
  }

  private func makeRoom() {
    guard start > 0 else {
      buffer.append(contentsOf: repeatElement(0, count: buffer.count))
      return
    }
    buffer.withUnsafeMutableBytes { bytes in
      let rest = UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(bytes)[start..<end])
      UnsafeMutableRawBufferPointer(rebasing: bytes[..<rest.count]).copyMemory(from: rest)
    }
    end -= start
    start = 0
  }
}
