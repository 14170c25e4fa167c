import CompactEncoding
import HypercoreCrypto
import TestSupport
import Testing

/// Blocks that are hashed together get the hashes that libsodium gives them one by one.
@Suite struct LeafLaneTests {
  private func check(_ sizes: [Int], _ random: inout SeededGenerator) {
    // Blocks from the wire begin at any address.
    let blocks = sizes.map { random.bytes($0 + Int.random(in: 0..<32, using: &random)).suffix($0) }
    #expect(MerkleHash.leaves(blocks) == blocks.map { MerkleHash.leaf(Array($0)) }, "sizes \(sizes)")
  }

  @Test func everyLengthOfTheLastChunk() {
    var random = SeededGenerator(seed: 1)
    for size in Array(1020...1290) + [65_536, 1 << 20] { check([size, size, size, size], &random) }
  }

  @Test func runsOfAnyLengthBetweenOtherSizes() {
    var random = SeededGenerator(seed: 2)
    check([], &random)
    for count in 1...9 {
      for other in [0, 100, 2047, 2049] {
        check([other] + repeatElement(2048, count: count) + [other, other], &random)
      }
    }
  }
}
