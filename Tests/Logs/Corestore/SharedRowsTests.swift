import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import TestDisk
import TestSupport
import Testing

/// A log takes the rows of the log that it continues (docs/internals/adr/0057).
@Suite struct SharedRowsTests {
  private static func blocks(_ range: Range<UInt64>, _ text: String = "block") -> [[UInt8]] {
    range.map { Array("\(text)-\($0)".utf8) }
  }

  private static func keyPair(_ number: UInt8) -> KeyPair {
    KeyPair(seed: Fixed32([UInt8](repeating: number, count: 32)) ?? Fixed32())
  }

  /// Opens the log of another signer that begins with the first blocks of `former`.
  private static func successor(
    _ number: UInt8, of former: Hypercore, at length: UInt64, in store: Corestore
  ) throws -> Hypercore {
    var manifest = Manifest(publicKey: keyPair(number).publicKey)
    manifest.prologue = Manifest.Prologue(hash: try former.treeHash(at: length), length: length)
    return try store.get(key: manifest.key, manifest: manifest, keyPair: keyPair(number))
  }

  private static func content(_ log: Hypercore) throws -> [[UInt8]?] { try (0..<log.length).map { try log.get($0) } }

  /// The blocks that have a row in any area.
  private static func rowCount(_ store: Corestore) throws -> Int {
    try store.read {
      try store.cores().reduce(0) {
        try $0 + store.context.storage.blockIndexes(0..<1 << 40, in: $1.area, limit: .max).count
      }
    }
  }

  private static func expectSound(_ store: Corestore, _ label: String = "") throws {
    for record in try store.cores() {
      #expect(try store.audit(record).flatMap(\.damage).isEmpty, "\(label)")
      #expect(try store.get(key: record.key).audit().faults.isEmpty, "\(label)")
      #expect(try !store.repair(record, isDryRun: true).isNeeded, "\(label)")
    }
  }

  @Test(arguments: [true, false]) func formerLogsStayReadableWithoutACopy(isInMemory: Bool) throws {
    let directory = TemporaryDirectory()
    let store = try isInMemory ? Corestore.inMemory() : Corestore(directory: directory.path)
    var logs = [try store.get(keyPair: Self.keyPair(1))]
    for number in 2...6 as ClosedRange<UInt8> {
      let former = logs[logs.count - 1]
      try former.append(Self.blocks(former.length..<former.length + 37))
      try former.setUserData("note", [number])
      try former.setLocal([1], [number])
      let next = try Self.successor(number, of: former, at: former.length, in: store)
      try next.takePrologue(from: former)
      #expect(try next.userData("note") == [number])
      #expect(try next.local([1]) == nil)
      logs.append(next)
    }
    #expect(try Self.rowCount(store) == 5 * 37)
    for (offset, log) in logs.dropLast().enumerated() {
      #expect(try Self.content(log) == Self.blocks(0..<37 * UInt64(offset + 1)))
      #expect([log.contiguousLength, log.signedLength] == [log.length, log.length])
      #expect(try [log.userData("note"), log.local([1])] == [[UInt8(offset + 2)], [UInt8(offset + 2)]])
      let excerpt = try Excerpt(decoding: Excerpt(of: log, blocks: [0, log.length - 1]).encoded())
      #expect(excerpt.key == log.key)
    }
    try Self.expectSound(store)
  }

  @Test func copyingLeavesTheSourceAlone() throws {
    let store = try Corestore.inMemory()
    let former = try store.get(keyPair: Self.keyPair(1))
    try former.append(Self.blocks(0..<20))
    let next = try Self.successor(2, of: former, at: 20, in: store)
    try next.copyPrologue(from: former)
    try next.clear(0..<20)
    #expect(try Self.content(former) == Self.blocks(0..<20))
  }

  /// The former log may be longer than the prologue, or end in a draft. Peers may have sent any part of the new log.
  @Test(arguments: 0..<40 as Range<UInt64>) func eachLogKeepsItsOwnEnd(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let directory = TemporaryDirectory()
    let store = try seed % 4 == 0 ? Corestore(directory: directory.path) : Corestore.inMemory()
    let length = UInt64.random(in: 2...60, using: &random)
    let signedLength = UInt64.random(in: 1...length + 9, using: &random)
    let former = try store.get(keyPair: Self.keyPair(1))
    try former.append(Self.blocks(0..<signedLength))
    let draft = try former.session(named: "tip")
    try draft.append(Self.blocks(signedLength..<max(signedLength, length)))

    let remote = try Corestore.inMemory()
    let original = try remote.get(keyPair: Self.keyPair(1))
    try original.append(Self.blocks(0..<length))
    let sender = try Self.successor(2, of: original, at: length, in: remote)
    try sender.copyPrologue(from: original)
    try sender.append(Self.blocks(length..<length + UInt64.random(in: 1...90, using: &random), "new"))

    let next = try Self.successor(2, of: draft, at: length, in: store)
    var fetched: Set<UInt64> = []
    if Bool.random(using: &random) {
      try next.apply(sender.proof(for: ProofRequest(upgrade: .init(start: 0, length: sender.length))))
      let share = Int.random(in: 0...10, using: &random)
      fetched = Set((0..<sender.length).filter { _ in Int.random(in: 0..<10, using: &random) < share })
      for index in fetched.sorted() {
        try next.apply(sender.proof(for: .init(block: .init(index: index, nodes: next.missingNodes(block: index)))))
      }
    }
    try next.takePrologue(from: draft)
    let expected = try (0..<next.length).map { $0 < length || fetched.contains($0) ? try sender.get($0) : nil }
    #expect(try Self.content(next) == expected, "seed \(seed)")
    #expect(next.contiguousLength == UInt64(expected.firstIndex(of: nil) ?? expected.count), "seed \(seed)")
    #expect(try Self.content(former) == Self.blocks(0..<signedLength), "seed \(seed)")
    #expect(try Self.content(draft) == Self.blocks(0..<max(signedLength, length)), "seed \(seed)")
    try Self.expectSound(store, "seed \(seed)")
  }

  @Test func clearingAFormerLogTakesNothingFromItsSuccessor() throws {
    let store = try Corestore.inMemory()
    let former = try store.get(keyPair: Self.keyPair(1))
    try former.append(Self.blocks(0..<20))
    let next = try Self.successor(2, of: former, at: 20, in: store)
    try next.takePrologue(from: former)
    try former.clear(5..<8)
    try former.truncate(to: 15)
    try former.clear(0..<1)
    #expect(try Self.content(next) == Self.blocks(0..<20))
    #expect(try former.storedBlockIndexes(in: 0..<20, limit: .max) == Array(1..<5) + Array(8..<15))
    try Self.expectSound(store)
  }

  @Test func blocksThatAFormerLogFetchesGoToItsSuccessor() throws {
    let (store, remote) = (try Corestore.inMemory(), try Corestore.inMemory())
    let (former, sender) = (try store.get(keyPair: Self.keyPair(1)), try remote.get(keyPair: Self.keyPair(1)))
    for log in [former, sender] { try log.append(Self.blocks(0..<20)) }
    let next = try Self.successor(2, of: former, at: 20, in: store)
    try next.takePrologue(from: former)
    try next.clear(3..<4)
    #expect(former.contiguousLength == 3)
    try former.apply(sender.proof(for: ProofRequest(block: .init(index: 3, nodes: 0))))
    #expect([former.contiguousLength, next.contiguousLength] == [20, 20])
    #expect(try Self.rowCount(store) == 20)
  }

  @Test func sessionsOfAnotherProcessFollowTheirLogs() throws {
    let directory = TemporaryDirectory()
    let (store, other) = (try Corestore(directory: directory.path), try Corestore(directory: directory.path))
    let former = try store.get(keyPair: Self.keyPair(1))
    try former.append(Self.blocks(0..<20))
    try former.setUserData("note", [1])
    let next = try Self.successor(2, of: former, at: 20, in: store)
    let (seenFormer, seenNext) = (try other.get(key: former.key), try other.get(key: next.key))
    let (snapshot, records) = (try seenFormer.snapshot(), try other.cores())
    try next.takePrologue(from: former)
    try next.append(Self.blocks(20..<30, "new"))
    try next.setUserData("note", [2])
    #expect([seenFormer.length, seenNext.length] == [20, 30])
    #expect(try [seenFormer.userData("note"), seenNext.userData("note")] == [[1], [2]])
    #expect(try Self.content(seenFormer) == Self.blocks(0..<20))
    #expect(try Self.content(seenNext) == Self.content(next))
    #expect(try snapshot.block(at: 19) == former.block(at: 19))
    // A check that has listed the logs before the exchange must not take the head of one for that of the other.
    for record in records { #expect(try other.audit(record).flatMap(\.damage).isEmpty) }
  }

  @Test(arguments: [true, false]) func aRollbackUndoesTheExchange(isInMemory: Bool) throws {
    struct Undo: Error {}
    let directory = TemporaryDirectory()
    let store = try isInMemory ? Corestore.inMemory() : Corestore(directory: directory.path)
    let former = try store.get(keyPair: Self.keyPair(1))
    try former.append(Self.blocks(0..<20))
    #expect(throws: Undo.self) {
      try store.write {
        try Self.successor(2, of: former, at: 20, in: store).takePrologue(from: former)
        throw Undo()
      }
    }
    // This log gets the numbers of the one that was undone.
    try store.get(name: "other").append([[1]])
    try former.append(Self.blocks(20..<25))
    #expect(try Self.content(former) == Self.blocks(0..<25))
    #expect(try former.borrowedLength() == 0)
    try Self.expectSound(store)
  }

  /// Two changes of the signers and a compaction that drops hashes, with a power failure at each operation of the disk.
  @Test func aPowerCutLeavesAllOrNothing() throws {
    func live(cut: Int?) throws -> Int {
      let directory = TemporaryDirectory()
      let disk = TestDisk("shared-\(cut ?? -1)")
      var options = StoreOptions(durability: .full)
      options.fileSystem = disk.name
      var start = 0
      var durableLength: UInt64 = 0
      do {
        let store = try Corestore(directory: directory.path, options: options)
        var log = try store.get(keyPair: Self.keyPair(1))
        try log.append(Self.blocks(0..<50))
        start = disk.operations
        if let cut { disk.cutPower(after: cut) }
        for number in 2...3 as ClosedRange<UInt8> {
          durableLength = log.length
          log = try store.write { [log] in
            let next = try Self.successor(number, of: log, at: log.length, in: store)
            try next.takePrologue(from: log)
            return next
          }
          try log.append(Self.blocks(log.length..<log.length + 10))
        }
        try log.setCut(Cut(start: 65, state: 65))
        _ = try store.thin(log, before: 65) { $0 % 20 == 0 }
        _ = try store.dropHashes(of: log)
      } catch {
        guard disk.isOff else { throw error }
      }
      let count = disk.operations - start
      var random = SeededGenerator(seed: UInt64(cut ?? 0))
      try disk.restart(using: &random)
      let store = try Corestore(directory: directory.path)
      let logs = try store.cores().map { try store.get(key: $0.key) }
      #expect(logs.allSatisfy { $0.length >= 50 } && logs.last?.length ?? 0 >= durableLength, "cut at \(cut ?? -1)")
      let isCut = try logs.last?.cut().start == 65
      for log in logs {
        let kept = (0..<log.length).filter { !isCut || $0 % 20 == 0 || $0 >= 65 }
        #expect(try kept.allSatisfy { try log.get($0) == Self.blocks($0..<$0 + 1)[0] }, "cut at \(cut ?? -1)")
      }
      try Self.expectSound(store, "cut at \(cut ?? -1)")
      return count
    }
    let count = try live(cut: nil)
    #expect(count > 20)
    for cut in 0..<count { _ = try live(cut: cut) }
  }
}
