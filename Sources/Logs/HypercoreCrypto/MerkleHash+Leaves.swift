package import ByteCoding
internal import CLeafHash
internal import CSodium

extension MerkleHash {
  /// How many blocks ``leaves(_:)`` hashes at once on this processor.
  package static let laneCount: Int = {
    #if arch(x86_64)
    _ = Sodium.ready
    if sodium_runtime_has_avx2() != 0 { return 4 }
    #endif
    return 1
  }()

  /// Smaller blocks seldom have equal sizes, and hashing is little of their cost.
  private static let smallestLaneByteCount = 1024

  /// The leaf hash of each block. Up to three times as fast as one by one when neighbours are large and equal in size.
  package static func leaves(_ blocks: [ArraySlice<UInt8>]) -> [Fixed32] {
    var hashes: [Fixed32] = []
    hashes.reserveCapacity(blocks.count)
    while hashes.count < blocks.count {
      let first = blocks[hashes.count]
      #if arch(x86_64)
      if first.count >= smallestLaneByteCount {
        let group = blocks[hashes.count...].prefix(laneCount).prefix { $0.count == first.count }
        if group.count > 1 {
          hashes += inLanes(Array(group)).prefix(group.count)
          continue
        }
      }
      #endif
      hashes.append(first.withUnsafeBytes { leaf($0) })
    }
    return hashes
  }

  #if arch(x86_64)
  static let hasAVX512 = sodium_runtime_has_avx512f() != 0 && hypertools_has_short_registers() != 0

  /// Returns four hashes. Spare lanes repeat blocks.
  ///
  /// - Parameter lanes: the addresses so far. Each is valid only inside its closure, hence the recursion.
  private static func inLanes(_ blocks: [ArraySlice<UInt8>], _ lanes: [UnsafePointer<UInt8>?] = []) -> [Fixed32] {
    guard lanes.count == laneCount else {
      return blocks[lanes.count % blocks.count].withUnsafeBufferPointer { inLanes(blocks, lanes + [$0.baseAddress]) }
    }
    return [Fixed32](unsafeUninitializedCapacity: laneCount) { hashes, count in
      (hasAVX512 ? hypertools_hash_leaves_512 : hypertools_hash_leaves)(
        lanes, UInt64(blocks[0].count), hashes.baseAddress)
      count = laneCount
    }
  }
  #endif
}
