import Glibc
import Hypercore
import HypercoreCrypto
import TestSupport
import Testing

@testable import Corestore

/// Reading ahead changes no answer, and takes bounded memory.
@Suite struct BlockReaderTests {
  private let directory = TemporaryDirectory()
  private let blocks: [[UInt8]]
  private var reader = BlockReader()

  init() {
    var random = SeededGenerator(seed: 1)
    blocks = (0..<60).map { random.bytes($0 == 59 ? 7 : 1024) }
  }

  private func write(_ blocks: [[UInt8]]) throws -> FiledBlocks {
    let path = try directory.write("file", blocks.flatMap(\.self))
    return FiledBlocks(0..<60, in: BlockFile(path: path, blockByteCount: 1024, stamp: BlockFile.Stamp(path: path)))
  }

  private mutating func read(_ index: Int, _ place: FiledBlocks) -> BlockReader.Result {
    reader.read(TreeNode(block: blocks[index], at: UInt64(index)), in: place)
  }

  @Test(arguments: 0..<6) mutating func onlyTheDamagedBlockIsRefused(_ damaged: Int) throws {
    var changed = blocks
    changed[damaged][1023] ^= 1
    let place = try write(changed)
    for index in blocks.indices { #expect(read(index, place) == (index == damaged ? .damaged : .block(blocks[index]))) }
    #expect(reader.aheadCount == 0)
  }

  @Test mutating func blocksThatWereReadAheadGoWithTheirFile() throws {
    let place = try write(blocks)
    for index in 0..<2 { #expect(read(index, place) == .block(blocks[index])) }
    #expect(reader.aheadCount == MerkleHash.laneCount - 1)
    unlink(place.file.path)
    #expect(read(2, place) == .missing)
  }

  @Test mutating func singleReadsReadNothingAhead() throws {
    let place = try write(blocks)
    for index in [30, 5, 59, 4, 4] { #expect(read(index, place) == .block(blocks[index])) }
    #expect(reader.aheadCount == 0)
  }

  @Test mutating func readersThatStopLeaveFewBlocksBehind() throws {
    let place = try write(blocks)
    for index in blocks.indices where index % 6 < 2 { #expect(read(index, place) == .block(blocks[index])) }
    #expect(reader.aheadCount == 4 * (MerkleHash.laneCount - 1))
  }
}
