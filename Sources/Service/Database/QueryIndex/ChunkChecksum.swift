/// Shows that bytes have changed since their hash was checked, at many times the speed of that hash. It is Fletcher's checksum in
/// eight lanes: no defence against anybody, but a disk chooses no bytes.
struct ChunkChecksum: Equatable {
  private var (plain, weighted) = (SIMD8<UInt32>(), SIMD8<UInt32>())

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
