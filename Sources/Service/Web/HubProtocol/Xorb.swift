import CLZ4

/// Chunks of files, as Xet sends them: one after the other, each with a head.
///
/// ```
/// chunk = 00 ‖ u24 stored size ‖ u8 kind ‖ u24 true size ‖ stored bytes
/// ```
///
/// Kind 0 is the bytes as they are, and kind 1 an LZ4 frame of them. Kind 2 is a frame of the bytes at the positions
/// 0, 4, 8, …, followed by those at 1, 5, 9, …, and so on.
package struct Xorb: Sendable {
  package static let maximumByteCount: UInt64 = 65 << 20
  private static let (maximumChunkCount, maximumChunkByteCount) = (1 << 14, 256 << 10)

  package struct Chunk: Sendable {
    /// Where its stored bytes are.
    package let offset: UInt32
    package let storedByteCount: UInt32
    package let byteCount: UInt32
    fileprivate let kind: UInt8
  }

  package private(set) var chunks: [Chunk] = []
  private var head: [UInt8] = []
  /// The bytes that were read, and where the next head begins.
  private var (position, next) = (0, 0)

  package init() {}

  /// Notes the chunks that begin in the next bytes.
  package mutating func read(_ bytes: UnsafeRawBufferPointer) throws(HubError) {
    defer { position += bytes.count }
    guard position + bytes.count <= Self.maximumByteCount else {
      throw .tooLarge("the xorb (a bundle of Xet chunks) exceeds the limit of 65 MiB")
    }
    while next + head.count < position + bytes.count {
      head += bytes[(next + head.count - position)...].prefix(8 - head.count)
      guard head.count == 8 else { return }
      let sizes = [head[1...3], head[5...7]].map { $0.reversed().reduce(UInt32(0)) { $0 << 8 | UInt32($1) } }
      guard head[0] == 0, head[4] <= 2, sizes.allSatisfy({ (1...Self.maximumChunkByteCount).contains(Int($0)) }),
        head[4] > 0 || sizes[0] == sizes[1]
      else { throw .bad("chunk \(chunks.count) of the Xet upload has an invalid header, or exceeds 256 KiB") }
      guard chunks.count < Self.maximumChunkCount else {
        throw .tooLarge("the xorb (a bundle of Xet chunks) exceeds the limit of 16,384 chunks")
      }
      chunks.append(Chunk(offset: UInt32(next + 8), storedByteCount: sizes[0], byteCount: sizes[1], kind: head[4]))
      (head, next) = ([], next + 8 + Int(sizes[0]))
    }
  }

  package func checkEnd() throws(HubError) {
    guard position == next else { throw .bad("the Xet upload is truncated: its data ends in the middle of a chunk") }
  }
}

/// Gives the true bytes of chunks.
package final class ChunkDecoder {
  private var context: OpaquePointer?

  package init() {
    precondition(LZ4F_isError(LZ4F_createDecompressionContext(&context, UInt32(LZ4F_VERSION))) == 0, "out of memory")
  }

  deinit { LZ4F_freeDecompressionContext(context) }

  package func decode(_ chunk: Xorb.Chunk, _ stored: [UInt8]) throws(HubError) -> [UInt8] {
    guard chunk.kind > 0 else { return stored }
    let size = Int(chunk.byteCount)
    var (bytes, written, read) = ([UInt8](repeating: 0, count: size), size, stored.count)
    LZ4F_resetDecompressionContext(context)
    guard LZ4F_decompress(context, &bytes, &written, stored, &read, nil) == 0, written == size, read == stored.count
    else {
      throw .bad(
        "cannot decompress a chunk of the Xet upload: the chunk is not a single LZ4 frame of the declared size")
    }
    guard chunk.kind == 2 else { return bytes }
    return [UInt8](unsafeUninitializedCapacity: size) { result, count in
      bytes.withUnsafeBufferPointer { grouped in
        for group in 0..<4 {
          let length = (size + 3 - group) / 4
          for index in 0..<length { result[4 &* index &+ group] = grouped[count &+ index] }
          count += length
        }
      }
    }
  }
}
