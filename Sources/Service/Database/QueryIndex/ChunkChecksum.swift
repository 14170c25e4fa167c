import ByteCoding

/// Fletcher's checksum in eight lanes, verified on each read of an index file. It is many times faster than a hash, and detects
/// damage by a disk or a crash, but not deliberate changes.
struct ChunkChecksum: Equatable {
  private var (plain, weighted) = (SIMD8<UInt32>(), SIMD8<UInt32>())

  init(from reader: inout Reader) throws {
    for lane in 0..<8 { (plain[lane], weighted[lane]) = (try reader.uint32(), try reader.uint32()) }
  }

  func encode(into writer: inout Writer) {
    for lane in 0..<8 {
      writer.uint32(plain[lane])
      writer.uint32(weighted[lane])
    }
  }

  init(_ bytes: ArraySlice<UInt8>) {
    (plain, weighted) = bytes.withUnsafeBytes { bytes in
      var (plain, weighted) = (SIMD8<UInt32>(), SIMD8<UInt32>())
      guard let start = bytes.baseAddress else { return (plain, weighted) }
      var offset = 0
      while offset &+ 32 <= bytes.count {
        plain &+= start.loadUnaligned(fromByteOffset: offset, as: SIMD8<UInt32>.self)
        weighted &+= plain
        offset &+= 32
      }
      for (position, byte) in bytes[offset...].enumerated() {
        plain[position / 4] &+= UInt32(byte) << (position % 4 * 8)
      }
      return (plain, weighted)
    }
  }
}
