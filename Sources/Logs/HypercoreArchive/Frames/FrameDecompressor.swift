internal import CZstd

/// Decompresses single frames whose header contains the size of the content.
public final class FrameDecompressor {
  /// The maximum ratio of content to compressed data: a block of 128 KiB with a single repeated byte takes four bytes.
  private static let largestRatio: UInt64 = 1 << 15

  private let context: OpaquePointer
  /// The maximum size of the content in bytes.
  public let limit: Int

  /// Makes a decompressor for frames with at most `limit` bytes of content.
  public init(limit: Int) {
    guard let context = ZSTD_createDCtx() else { fatalError("no memory for zstd") }
    self.context = context
    self.limit = limit
  }

  deinit { ZSTD_freeDCtx(context) }

  /// Decompresses a frame. `frame` must contain exactly one.
  ///
  /// - Parameter offset: the position of the frame, for errors.
  /// - Throws: ``FrameError/damaged(offset:detail:)``.
  public func content(of frame: UnsafeRawBufferPointer, at offset: UInt64) throws(FrameError) -> [UInt8] {
    let size = ZSTD_getFrameContentSize(frame.baseAddress, frame.count)
    guard size != UInt64.max, size != UInt64.max - 1 else {
      throw .damaged(offset: offset, detail: "the header of a zstd frame does not give the frame's uncompressed size")
    }
    guard size <= UInt64(limit) else {
      throw .damaged(offset: offset, detail: "a frame's content has \(size) bytes, more than the limit of \(limit)")
    }
    // Decoders ignore this bit of the frame header descriptor (RFC 8878, section 3.1.1.1.3), and no encoder sets it.
    // Check it, so that no change goes unnoticed.
    guard frame.count > 4, frame[4] & 0x10 == 0 else {
      throw .damaged(offset: offset, detail: "the header of a zstd frame is invalid: a bit that must be 0 is set")
    }
    // The header is not trustworthy, so check that the size is possible before allocating memory.
    guard size <= UInt64(frame.count) * Self.largestRatio else {
      throw .damaged(
        offset: offset, detail: "a frame's header claims \(size) bytes of content, more than the frame can hold")
    }
    var result = 0
    let content = [UInt8](unsafeUninitializedCapacity: Int(size)) { target, count in
      result = ZSTD_decompressDCtx(context, target.baseAddress, target.count, frame.baseAddress, frame.count)
      count = ZSTD_isError(result) == 0 ? result : 0
    }
    if ZSTD_isError(result) != 0 {
      throw .damaged(offset: offset, detail: String(cString: ZSTD_getErrorName(result)))
    }
    guard content.count == Int(size) else {
      throw .damaged(offset: offset, detail: "a frame's content is shorter than its header claims")
    }
    return content
  }
}
