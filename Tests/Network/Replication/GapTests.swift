import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import TestSupport
import Testing

@testable import Replication

/// Logs that lack most of their past, as after a compaction.
@Suite struct GapTests {
  private static func compact(_ node: TestNode, before cut: UInt64, keeping isKept: (UInt64) -> Bool) throws {
    try node.log.setCut(Cut(start: cut, state: cut))
    _ = try node.store.thin(node.log, before: cut, isKept: isKept)
    _ = try node.store.dropHashes(of: node.log)
    node.replicator.logChanged()
  }

  @Test func anAppendReadsNoOldPage() throws {
    let network = TestNetwork(seed: 1)
    let writer = network.add(try TestNode(testKeyPair(7)))
    let reader = network.add(try TestNode(nil, key: writer.log.key))
    try writer.append(testBlocks(0..<9_000))
    try writer.clear(1..<100)
    reader.replicator.downloadPolicy = .ranges([8_990..<1 << 53])
    try network.connect(writer, reader)
    try network.run(milliseconds: 1_000)
    // The replicator hears nothing of this deletion, so it notices it only if it reads the first page again.
    try writer.store.write {
      try writer.log.setUserData("note", [1])
      try writer.store.context.storage.deleteBlocks(500..<501, in: writer.log.area)
    }
    for index in 9_000..<9_020 {
      try writer.append(testBlocks(index..<index + 1))
      try network.run(milliseconds: 1_000)
      #expect(try reader.log.has(UInt64(index)))
    }
    #expect(try writer.replicator.local.wasStored(500))
  }

  @Test func peersHearWhatAnotherProcessChangesInAnyPage() throws {
    let directory = TemporaryDirectory()
    let network = TestNetwork(seed: 2)
    let writer = network.add(try TestNode(testKeyPair(7), store: Corestore(directory: directory.path)))
    let reader = network.add(try TestNode(nil, key: writer.log.key))
    try writer.append(testBlocks(0..<20_000))
    try writer.clear(1..<2)
    reader.replicator.downloadPolicy = .ranges([1..<2])
    try network.connect(writer, reader)
    try network.run(milliseconds: 1_000)
    let peer = try #require(reader.replicator.peers.first)
    #expect([500, 9_000, 19_999].allSatisfy(peer.has))

    let other = try Corestore(directory: directory.path).get(key: writer.log.key)
    for index in [500, 9_000, 19_999] as [UInt64] { try other.clear(index..<index + 1) }
    try other.store([StoredBlock(index: 1, bytes: testBlocks(1..<2)[0][...])], nodes: [])
    writer.replicator.logChanged()
    try network.run(milliseconds: 10_000)
    #expect(![500, 9_000, 19_999].contains(where: peer.has))
    #expect(try reader.log.has(1))
    #expect(writer.replicator.nextDeadline == nil)
  }

  @Test func longRunsAfterAGapTravelAsSections() throws {
    let network = TestNetwork(seed: 3)
    var settings = ReplicationSettings()
    settings.asksForSections = true
    let writer = network.add(try TestNode(testKeyPair(7)))
    let reader = network.add(try TestNode(nil, key: writer.log.key, settings: settings))
    try writer.append(testBlocks(0..<9_000))
    try Self.compact(writer, before: 1_000) { _ in false }
    reader.replicator.downloadPolicy = .ranges([1_000..<1 << 53])
    var frameCount = 0
    network.mangle = { _, frame in frameCount += frame.count }
    try network.connect(writer, reader)
    try network.run(milliseconds: 1_000)
    #expect(try reader.log.has(1_000..<9_000))
    // A block of its own takes a request, and on average one node of 35 bytes.
    #expect(frameCount < 8_000 * 25)
  }

  /// A reader sleeps past the cut forty times. Every old block stays, and the writer's kept ones can be proven again.
  @Test(arguments: 0..<3 as Range<UInt64>) func aReaderThatSleptPastTheCutReturns(seed: UInt64) throws {
    let network = TestNetwork(seed: seed)
    let writer = network.add(try TestNode(testKeyPair(7)))
    let reader = network.add(try TestNode(nil, key: writer.log.key))
    var reportCount = 0
    writer.replicator.onPeerBeforeCut = { _ in reportCount += 1 }
    var stored: Set<UInt64> = []
    for _ in 0..<40 {
      let start = Int(writer.log.length)
      try writer.append(testBlocks(start..<start + Int.random(in: 60...150, using: &network.random)))
      let cut = writer.log.length - 10
      try Self.compact(writer, before: cut) { $0 % 97 == 0 }
      let (line, _) = try network.connect(writer, reader)
      var updatedLength: UInt64?
      reader.replicator.update { _ in updatedLength = reader.log.length }
      try network.run(milliseconds: 5_000)
      #expect(updatedLength == writer.log.length, "seed \(seed)")
      for index in (0..<writer.log.length).filter({ $0 % 97 == 0 || $0 >= cut }) {
        reader.replicator.get(index) { if case .success = $0 { stored.insert(index) } }
      }
      try network.run(milliseconds: 5_000)
      #expect(reader.replicator.status.peers.allSatisfy { $0.pause == nil }, "seed \(seed)")
      line.hangUp()
    }
    #expect(reportCount > 20, "seed \(seed)")
    #expect(try Set(reader.log.storedBlockIndexes(in: 0..<reader.log.length, limit: .max)) == stored)
    #expect(try reader.log.audit().faults.isEmpty, "seed \(seed)")
    let kept = stored.filter { $0 % 97 == 0 }
    #expect(try Excerpt(decoding: Excerpt(of: reader.log, blocks: kept).encoded()).blocks.count == kept.count)

    // A copy of the reader gets the newest blocks, although it meets many that the reader cannot prove.
    let copy = network.add(try TestNode(nil, key: writer.log.key))
    copy.replicator.downloadPolicy = .everything
    try network.connect(reader, copy)
    try network.run(milliseconds: 500)
    #expect(try copy.log.has(reader.log.length - 10..<reader.log.length), "seed \(seed)")
    #expect(try kept.allSatisfy(copy.log.has), "seed \(seed)")

    // The reader's own compaction then leaves nothing of the earlier heads.
    try Self.compact(reader, before: reader.log.length - 10) { $0 % 97 == 0 }
    #expect(try reader.log.unconnectedRanges().isEmpty, "seed \(seed)")
    #expect(try reader.log.audit().faults.isEmpty, "seed \(seed)")
  }

  @Test func aKeptBlockOfAnotherHistoryFreezesTheLog() throws {
    let network = TestNetwork(seed: 4)
    let first = network.add(try TestNode(testKeyPair(7)))
    let second = network.add(try TestNode(testKeyPair(7)))
    let reader = network.add(try TestNode(nil, key: first.log.key))
    try first.append(testBlocks(0..<37))
    try second.append(testBlocks(0..<300, "other"))
    try Self.compact(second, before: 290) { $0 == 5 }
    reader.replicator.downloadPolicy = .everything
    let (line, _) = try network.connect(first, reader)
    try network.run(milliseconds: 1_000)
    line.hangUp()
    reader.replicator.downloadPolicy = .head
    try network.connect(second, reader)
    try network.run(milliseconds: 5_000)
    #expect(reader.log.isFrozen)
  }
}
