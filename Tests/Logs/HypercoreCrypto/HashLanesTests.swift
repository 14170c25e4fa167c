import ByteCoding
import HypercoreCrypto
import TestSupport
import Testing

@Suite struct HashLanesTests {
  /// The sizes lie around the borders of the hash's chunks of 128 bytes.
  @Test func hashesAreThoseOfSingleMessages() {
    var random = SeededGenerator(seed: 1)
    let sizes = [0, 1, 127, 128, 129, 255, 256, 257, 384, 1_000]
    for round in 0..<300 {
      let count = round % 10 == 0 ? round / 10 % 6 : 4
      let messages = (0..<count).map { _ in
        let size = sizes[Int(random.next() % UInt64(sizes.count))]
        return (0..<size).map { _ in UInt8(truncatingIfNeeded: random.next()) }
      }
      #expect(Blake2b.hashes(of: messages) == messages.map { Blake2b.hash($0) }, "\(messages.map(\.count))")
    }
  }
}
