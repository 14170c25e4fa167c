import Glibc
import Hypercore
import TestSupport
import Testing

@testable import Corestore

/// Blocks that lie in files beside the database.
@Suite struct BlockFileTests {
  private let directory = TemporaryDirectory()
  private let size = 100

  private func store(_ name: String = "store") throws -> Corestore {
    try Corestore(directory: directory.file(name), options: StoreOptions(durability: .normal))
  }

  private func version(_ name: String = "store") throws -> Int64? {
    let path = directory.file(name) + "/store.db"
    return try Database(path: path, mode: .read, busyTimeoutMilliseconds: 1_000).integer("PRAGMA user_version")
  }

  /// A file of blocks of `size` bytes, of which the last one is smaller.
  private func file(_ name: String, _ blocks: [[UInt8]]) throws -> BlockFile {
    let path = try directory.write(name, blocks.flatMap(\.self))
    return BlockFile(path: path, blockByteCount: UInt64(size), stamp: BlockFile.Stamp(path: path))
  }

  private func blocks(_ count: Int, seed: UInt64 = 1) -> [[UInt8]] {
    var random = SeededGenerator(seed: seed)
    return (0..<count).map { random.bytes($0 == count - 1 ? size / 2 : size) }
  }

  private func change(_ path: String, at offset: Int = 0, keepingTime: Bool = false) throws {
    var status = stat()
    stat(path, &status)
    let stream = try #require(fopen(path, "r+"))
    fseek(stream, offset, SEEK_SET)
    let byte = fgetc(stream)
    fseek(stream, offset, SEEK_SET)
    fputc(byte ^ 1, stream)
    fclose(stream)
    if !keepingTime { status.st_mtim.tv_sec += 1 }
    var times = [status.st_atim, status.st_mtim]
    #expect(utimensat(AT_FDCWD, path, &times, 0) == 0)
  }

  @Test func blocksAreReadFromTheirFile() throws {
    let (all, store) = (blocks(5), try store())
    let log = try store.get(name: "log")
    try log.append([[1]])
    // Until the first use, earlier programs can read the store.
    #expect(try version() == 1)
    let file = try file("file", all)
    #expect(try log.append(Array(all[..<3]), lyingIn: file, at: 0) == 4)
    try log.append(Array(all[3...]), lyingIn: file, at: 3 * UInt64(size))
    try log.append([[2]])
    #expect(try version() == 2)
    #expect(try (0..<7).map { try log.get($0) } == [[1]] + all + [[2]])
    #expect(try log.filedBlocks() == [FiledBlocks(1..<6, in: file)])
    #expect(try log.has(0..<7) && log.firstMissingBlock() == 7 && log.storedBlockWords(from: 0, wordCount: 1) == [127])
    #expect(log.contiguousLength == 7)
    #expect(try log.audit().isSound && store.schemaDifferences().isEmpty)
    #expect(try store.audit(#require(store.cores().first)).allSatisfy(\.isSound))
    // A connection that was open before sees them, and so does a reader.
    let other = try Corestore(directory: directory.file("store"), options: StoreOptions(isReadOnly: true))
    #expect(try other.get(key: log.key).get(3) == all[2])
  }

  /// Each way in which a file can lose its blocks. They count as missing, and can be stored again.
  @Test(arguments: ["moved", "cut", "changed", "folder", "pipe"]) func lostFileCountsAsMissing(_ way: String) throws {
    let (all, store) = (blocks(4), try store())
    let log = try store.get(name: "log")
    let file = try file("file", all)
    try log.append(all, lyingIn: file, at: 0)
    switch way {
    case "moved": rename(file.path, directory.file("other"))
    case "cut": truncate(file.path, 250)
    case "changed": try change(file.path, at: 250)
    default:
      unlink(file.path)
      #expect(way == "folder" ? mkdir(file.path, 0o700) == 0 : mkfifo(file.path, 0o600) == 0)
    }
    #expect(try !log.has(0) && log.get(2) == nil && log.firstMissingBlock() == 0)
    #expect(try log.storedBlockWords(from: 0, wordCount: 1) == [0])
    let outside = try store.outsideFiles(of: log.key)
    #expect(outside.map(\.path) == [file.path] && outside[0].byteCount == 350 && outside[0].condition != .sound)
    #expect(try log.audit().isSound, "missing blocks are no damage")

    // A peer sends a block again.
    let source = try Corestore.inMemory().get(name: "source")
    try source.append(all)
    let verifier = BlockVerifier(log)
    try store.write {
      try verifier.refresh()
      #expect(try verifier.add(block: 1, all[1][...], siblings: []) == .proven)
      try verifier.store()
    }
    #expect(try log.get(1) == all[1] && log.has(1) && !log.has(2))
    #expect(try log.filedBlocks().map(\.blocks) == [0..<1, 2..<4])
    if way == "moved" {
      rename(directory.file("other"), file.path)
      #expect(try log.has(0..<4) && log.get(3) == all[3])
    }
  }

  /// A file that looks the same is found out when it is read, and a repair forgets only what is wrong.
  @Test func otherBytesAreNeverUsed() throws {
    let (all, store) = (blocks(4), try store())
    let log = try store.get(name: "log")
    let file = try file("file", all)
    try log.append(all, lyingIn: file, at: 0)
    try change(file.path, at: 250, keepingTime: true)
    #expect(try log.get(1) == all[1] && log.get(2) == nil)
    #expect(try store.outsideFiles(of: log.key).map(\.condition) == [.damaged])
    let record = try #require(try store.cores().first)
    #expect(try store.audit(record)[0].damage.map(\.text) == ["\(file.path) does not match the hashes in the log"])
    #expect(try store.repair(record).lostBlocks == [2..<3])
    #expect(try store.audit(record)[0].isSound && !log.has(2) && log.get(3) == all[3])
  }

  @Test func logLeavesStoredBlocksToAFile() throws {
    let (all, store) = (blocks(4), try store())
    let log = try store.get(name: "log")
    try log.append([[1]] + all + [[2]])
    #expect(log.contiguousLength == 6)
    let file = try file("file", all)
    try log.leave(FiledBlocks(1..<5, in: file))
    #expect(log.contiguousLength == 6)
    #expect(try log.has(0..<6) && (0..<6).map { try log.get($0) } == [[1]] + all + [[2]])
    try log.clear(2..<3)
    #expect(try log.filedBlocks().map(\.blocks) == [1..<2, 3..<5] && log.get(3) == all[2] && log.get(2) == nil)
    try log.truncate(to: 4)
    #expect(try log.filedBlocks().map(\.blocks) == [1..<2, 3..<4] && log.contiguousLength == 2)
    unlink(file.path)
    #expect(log.contiguousLength == 1)
  }

  @Test func failedFirstUseLeavesNothing() throws {
    struct Failure: Error {}
    let (all, store) = (blocks(4), try store())
    let log = try store.get(name: "log")
    let file = try file("file", all)
    #expect(throws: Failure.self) {
      try store.write {
        try log.append(all, lyingIn: file, at: 0)
        throw Failure()
      }
    }
    #expect(try version() == 1 && log.length == 0 && log.filedBlocks().isEmpty)
    try log.append(all, lyingIn: file, at: 0)
    #expect(try version() == 2 && log.get(3) == all[3])
  }

  /// A store and the files beside it keep together when their folder gets another name. Others have absolute paths.
  @Test func filesMoveWithTheStore() throws {
    #expect(mkdir(directory.file("all"), 0o700) == 0 && mkdir(directory.file("far"), 0o700) == 0)
    let all = blocks(2)
    do {
      let log = try store("all/store").get(name: "log")
      for place in ["all/file", "all/store/file", "far/file"] { try log.append(all, lyingIn: file(place, all), at: 0) }
    }
    #expect(rename(directory.file("all"), directory.file("new")) == 0)
    let store = try store("new/store")
    let log = try store.get(name: "log")
    #expect(try (0..<6).map { try log.get($0) } == all + all + all)
    #expect(
      try store.outsideFiles(of: log.key).map(\.path)
        == ["new/file", "new/store/file", "far/file"].map(directory.file))
  }

  /// A copy of the database has neither the files nor their names, so that earlier programs can read it.
  @Test func snapshotHasNoFiles() throws {
    let (all, store) = (blocks(3), try store())
    let log = try store.get(name: "log")
    try log.append([[1]])
    try log.append(all, lyingIn: file("file", all), at: 0)
    #expect(mkdir(directory.file("copy"), 0o700) == 0)
    try Snapshot(of: store, to: directory.file("copy/store.db")).finish()
    #expect(try version("copy") == 1 && Corestore.restoreSchema(directory: directory.file("copy")).isEmpty)
    let copy = try Corestore(directory: directory.file("copy"), options: StoreOptions(isReadOnly: true))
    let copied = try copy.get(key: log.key)
    #expect(try copied.length == 4 && copied.get(0) == [1] && !copied.has(1) && copied.audit().isSound)
  }

  /// Blocks that arrive go into the file that waits for them, whatever their order. Others go into the database.
  @Test(arguments: 0..<4 as Range<UInt64>) func arrivingBlocksFillTheFile(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let all = blocks(Int.random(in: 2...70, using: &random), seed: seed)
    let source = try Corestore.inMemory().get(name: "source")
    try source.append([[1]] + all)
    let (count, store) = (source.length, try store())
    let log = try store.get(key: source.key)
    try log.apply(source.proof(for: .init(upgrade: .init(start: 0, length: count), manifest: true)))
    let path = directory.file("part")
    let descriptor = open(path, O_RDWR | O_CREAT, 0o600)
    defer { close(descriptor) }
    let place = FiledBlocks(1..<count, in: BlockFile(path: path, blockByteCount: UInt64(size), stamp: nil))
    let byteCount = UInt64(all.reduce(0) { $0 + $1.count })
    try store.receive(with: OneFile(place: place, byteCount: byteCount, descriptor: descriptor), of: log)
    let verifier = BlockVerifier(log)
    var order = (0..<count).shuffled(using: &random)
    while !order.isEmpty {
      let batch = order.prefix(Int.random(in: 1...9, using: &random))
      order.removeFirst(batch.count)
      try store.write {
        try verifier.refresh()
        for index in batch {
          let proof = try source.proof(for: .init(block: .init(index: index, nodes: log.missingNodes(block: index))))
          let block = try #require(proof.block)
          #expect(try verifier.add(block: index, block.value[...], siblings: block.nodes[...]) == .proven)
        }
        try verifier.store()
      }
      #expect(try batch.allSatisfy { try log.get($0) == source.get($0) }, "seed \(seed)")
      #expect(log.contiguousLength == order.min() ?? count, "seed \(seed)")
    }
    #expect(try log.filedBlocks() == [place] && log.has(0..<count), "seed \(seed)")
    try log.clear(2..<3)
    #expect(log.contiguousLength == 2, "seed \(seed)")
    #expect(BlockFile.Stamp(path: path)?.byteCount == byteCount)
  }

  /// Runs of blocks are put and removed at random; a table without SQL says what is right.
  @Test(arguments: 0..<20 as Range<UInt64>) func tableKeepsRuns(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let store = try store()
    let log = try store.get(name: "log")
    try log.append((0..<60).map { [$0] })
    let storage = try #require(store.context.storage as? SQLiteStorage)
    let area = try #require(try store.cores().first).area
    var expected = [Int?](repeating: nil, count: 60)
    for _ in 0..<60 {
      let start = Int.random(in: 0..<60, using: &random)
      let range = start..<Int.random(in: start + 1...60, using: &random)
      let place = Int.random(in: 0..<3, using: &random)
      try store.write {
        if place == 0 {
          return try storage.fileTable()?.remove(UInt64(range.lowerBound)..<UInt64(range.upperBound), in: area)
        }
        // In each of the files, block i begins at byte i.
        let file = BlockFile(path: "/file\(place)", blockByteCount: 1, stamp: nil)
        let blocks = UInt64(range.lowerBound)..<UInt64(range.upperBound)
        try storage.leave(FiledBlocks(blocks, in: file, at: UInt64(range.lowerBound)), in: area)
      }
      if place > 0 || expected.contains(where: { $0 != nil }) {
        for index in range { expected[index] = place == 0 ? nil : place }
      }
      let runs = try log.filedBlocks()
      var found = [Int?](repeating: nil, count: 60)
      for run in runs {
        #expect(run.offset == run.blocks.lowerBound, "seed \(seed)")
        for index in run.blocks { found[Int(index)] = run.file.path == "/file1" ? 1 : 2 }
      }
      #expect(found == expected, "seed \(seed)")
      #expect(zip(runs, runs.dropFirst()).allSatisfy { $0.joined(with: $1) == nil }, "seed \(seed): runs are joined")
    }
  }
}

/// Writes the blocks of one file as they arrive.
private struct OneFile: BlockTaker {
  let place: FiledBlocks
  let byteCount: UInt64
  let descriptor: Int32

  func take(_ block: StoredBlock) throws -> FiledBlocks? {
    guard let spot = place.spot(of: block, inFileOf: byteCount) else { return nil }
    #expect(pwrite(descriptor, Array(block.bytes), block.bytes.count, off_t(spot.offset)) == block.bytes.count)
    return spot
  }

  func didTake() {}
}
