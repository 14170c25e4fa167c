import CompactEncoding
import Corestore
import Hyperbee
import Hypercore
import HypercoreCrypto
import JSON
import TestSupport
import Testing

@testable import Autobase
@testable import AutobaseOrder

@Suite struct FastForwardTests {
  /// The base must read its stored state again, for instance after the disk was full, while some of the blocks for that
  /// are not fetched yet. It waits for them, reports that, and does not go back to an earlier state.
  @Test func baseWaitsForBlocksThatItMustReadAgain() throws {
    var cluster = try StoreCluster(2)
    try cluster.bases[0].appendAck()
    try cluster.bases[0].append(cluster.addition(of: 1))
    try cluster.settle([0, 1])
    for i in 0..<40 { try cluster.bases[0].append(cluster.value("\(i)")) }
    try cluster.settle([0, 1])
    try cluster.add(seed: 3)
    let late = cluster.bases[2]
    late.setFastForwardTarget(cluster.bases[0].system.view.key)
    try late.fastForward(now: cluster.now)
    try cluster.settle([0, 1, 2])
    #expect(late.fastForwardCount == 1)
    let length = late.indexedLength
    try cluster.stores[2].get(key: late.system.view.key).clear(1..<length - 1)
    for _ in 0..<100 {
      late.lifeCycle = .stale
      let status = try late.status()
      #expect(status.views.last?.indexedLength ?? 0 >= length)
      try late.advance()
      #expect(late.indexedLength >= length)
      guard late.lifeCycle == .stale else { break }
      #expect(late.obstacle != nil)
      try cluster.download(2, from: [0, 1])
    }
    #expect(late.lifeCycle != .stale)
    try cluster.bases[0].append(cluster.value("more"))
    try cluster.settle([0, 1, 2])
    try expectEqual(cluster)
  }

  /// A late node continues from the signed state instead of applying thousands of entries, and takes part from there.
  @Test(arguments: [false, true])
  func lateNodeStartsFromTheSignedState(isEncrypted: Bool) throws {
    var cluster = StoreCluster()
    if isEncrypted { cluster.encryptionKey = Fixed32([UInt8](repeating: 7, count: 32)) }
    try cluster.add(seed: 1)
    try cluster.add(seed: 2)
    try cluster.bases[0].appendAck()
    try cluster.bases[0].append(cluster.addition(of: 1))
    try cluster.settle([0, 1])
    for i in 0..<40 { try cluster.bases[0].append(cluster.value("\(i)")) }
    try cluster.settle([0, 1])
    try cluster.add(seed: 3)
    let late = cluster.bases[2]
    late.setFastForwardTarget(cluster.bases[0].system.view.key)
    try late.fastForward(now: cluster.now)
    try cluster.settle([0, 1, 2])
    #expect(late.fastForwardCount == 1)
    #expect((late.application as? RecordedApplication)?.applied == 0)
    try expectEqual(cluster)
    // It becomes an indexer, and the quorum of three signs.
    try cluster.bases[0].append(cluster.addition(of: 2))
    try cluster.settle([0, 1, 2])
    #expect(late.isIndexer)
    try late.append(cluster.value("from the late one"))
    try cluster.settle([0, 1, 2])
    try expectEqual(cluster)
    // One of the old indexers goes down.
    try cluster.bases[1].append(cluster.value("while 0 is away"))
    try cluster.settle([1, 2])
    #expect(try late.view("view").signedLength == late.view("view").length)
    // After a restart, no entry is applied again.
    let again = try Autobase(cluster.stores[2], RecordedApplication(), options: cluster.options)
    try again.advance()
    #expect((again.application as? RecordedApplication)?.applied == 0)
    #expect(again.length == late.length && again.signedLength == late.signedLength)
  }

  /// A new node begins with the newest node of the very first writer. Members that continued from a signed state never
  /// read that log, and keep what a new node needs all the same.
  @Test(arguments: [false, true]) func baseOutlivesItsFirstMembers(isEndLost: Bool) throws {
    var cluster = try StoreCluster(1)
    try cluster.bases[0].appendAck()
    for i in 0..<40 { try cluster.bases[0].append(cluster.value("\(i)")) }
    for next in 1...3 {
      try cluster.add(seed: UInt8(next + 1))
      if next == 1 {
        cluster.bases[1].setFastForwardTarget(cluster.bases[0].system.view.key)
        try cluster.bases[1].fastForward(now: cluster.now)
      }
      for _ in 0..<6 {
        try cluster.settle([next - 1, next])
        cluster.now += 5_000
      }
      #expect(cluster.bases[next].fastForwardCount > 0)
      try cluster.bases[next - 1].append(cluster.addition(of: next))
      try cluster.settle([next - 1, next])
      try cluster.bases[next].append(cluster.removal(of: next - 1))
      try cluster.settle([next - 1, next])
      if next == 1, isEndLost {
        // The first writer is lost when only the head of its newest node has arrived.
        let key = cluster.bases[0].key
        let (source, copy) = (try cluster.stores[0].get(key: key), try cluster.stores[1].get(key: key))
        try source.append([source.block(at: source.length - 1)])
        try copy.apply(source.proof(for: ProofRequest(upgrade: .init(start: copy.length, length: 1))))
      }
      for i in 0..<40 { try cluster.bases[next].append(cluster.value("\(next) \(i)")) }
      // Time for what is not urgent.
      cluster.now += 200_000
      try cluster.settle([next])
    }
    #expect(try cluster.bases[3].view("view").length == 160)
  }

  /// The only member has but one info of the core that the founder names, as after a fast-forward through it. Each new node
  /// gets past that core, and can lead the next one.
  ///
  /// - Parameter distance: how many blocks were signed there after that info.
  @Test(arguments: [0, 2, 70] as [UInt64]) func newNodesPassACoreThatNoPeerCanComplete(distance: UInt64) throws {
    var cluster = try StoreCluster(2)
    try cluster.bases[0].appendAck()
    try cluster.bases[0].append(cluster.addition(of: 1))
    try cluster.settle([0, 1])
    for i in 0..<40 { try cluster.bases[0].append(cluster.value("\(i)")) }
    try cluster.settle([0, 1])
    let old = cluster.bases[0].systemKey
    try cluster.bases[1].append(cluster.removal(of: 0))
    try cluster.settle([0, 1])
    for i in 0..<40 { try cluster.bases[1].append(cluster.value("later \(i)")) }
    let (system, founder) = (try cluster.stores[1].get(key: old), try cluster.stores[1].get(key: cluster.bases[0].key))
    let bee = Hyperbee(cluster.bases[1].system.view)
    let kept = try #require(try (1...system.length - distance).last { try SystemView.info(at: $0, bee) != nil })
    try system.clear(0..<kept - 1)
    try system.clear(kept..<system.length)
    try founder.clear(0..<founder.length - 8)
    for next in 2...3 {
      try cluster.add(seed: UInt8(next + 1))
      cluster.bases[next].setFastForwardTarget(old)
      for _ in 0..<6 {
        try cluster.settle([next - 1, next])
        cluster.now += 5_000
      }
      try expectEqual(cluster, [1, next])
    }
  }

  /// A member was away while the others changed, and all that it knew are gone. Those that are left continued from a signed
  /// state, and lack the nodes that it waits for.
  @Test func absentMemberJumpsOverNodesThatNobodyHas() throws {
    var cluster = try StoreCluster(2)
    try cluster.bases[0].appendAck()
    try cluster.bases[0].append(cluster.addition(of: 1, isIndexer: false))
    try cluster.settle([0, 1])
    for i in 0..<40 { try cluster.bases[0].append(cluster.value("\(i)")) }
    try cluster.add(seed: 3)
    cluster.bases[2].setFastForwardTarget(cluster.bases[0].system.view.key)
    try cluster.bases[2].fastForward(now: cluster.now)
    try cluster.settle([0, 2])
    try cluster.bases[0].append(cluster.addition(of: 2))
    try cluster.settle([0, 2])
    try cluster.bases[2].append(cluster.removal(of: 0))
    try cluster.settle([0, 2])
    for i in 0..<40 { try cluster.bases[2].append(cluster.value("later \(i)")) }
    cluster.now += 200_000
    try cluster.settle([2])
    for _ in 0..<10 {
      try cluster.settle([1, 2])
      cluster.now += 5_000
    }
    let (absent, other) = (try cluster.bases[1].view("view"), try cluster.bases[2].view("view"))
    #expect(absent.length == 80 && absent.treeHash == other.treeHash)
    #expect(cluster.bases[1].system.view.key == cluster.bases[2].system.view.key)
  }

  /// A peer that continued from a signed state lacks the blocks before it, so a base that waits for these may wait
  /// without end. The newest node of a member names the system core to continue from.
  @Test func newestNodesOfMembersAreFetchedFirst() throws {
    var cluster = try StoreCluster(2)
    try cluster.bases[0].appendAck()
    try cluster.settle([0, 1])
    for i in 0..<30 { try cluster.bases[0].append(cluster.value("\(i)")) }
    let key = try #require(cluster.bases[0].local).key
    let (source, copy) = (try cluster.stores[0].get(key: key), try cluster.stores[1].get(key: key))
    let upgrade = ProofRequest(upgrade: .init(start: copy.length, length: source.length - copy.length))
    try copy.apply(source.proof(for: upgrade))
    let base = cluster.bases[1]
    try base.fastForward(now: cluster.now + 200_000)
    guard case .head(let blocks)? = base.wantedCores.first(where: { $0.key == key })?.download else {
      Issue.record("the newest node is not wanted")
      return
    }
    #expect(blocks.first == source.length - 1..<source.length)
    #expect(blocks.dropFirst().contains { $0.contains(copy.contiguousLength) })
    try cluster.settle([0, 1])
    try expectEqual(cluster)
  }

  /// A node that was down while the indexers changed moves to the new system core.
  @Test func absentNodeFollowsNewIndexers() throws {
    var cluster = try StoreCluster(4)
    try cluster.bases[0].appendAck()
    for i in 1...2 { try cluster.bases[0].append(cluster.addition(of: i)) }
    try cluster.settle([0, 1, 2])
    for i in 0..<5 { try cluster.bases[i % 3].append(cluster.value("\(i)")) }
    try cluster.settle([0, 1, 2, 3])
    let old = cluster.bases[3].system.view.key
    // Node 2 is lost; 3 comes in its place, but is away for a while.
    try cluster.bases[0].append([cluster.removal(of: 2), cluster.addition(of: 3)])
    try cluster.settle([0, 1])
    for i in 0..<60 { try cluster.bases[i % 2].append(cluster.value("later \(i)")) }
    try cluster.settle([0, 1])
    try cluster.settle([0, 1, 3])
    #expect(cluster.bases[3].isIndexer && cluster.bases[3].system.view.key != old)
    try cluster.bases[3].append(cluster.value("back"))
    try cluster.settle([0, 1, 3])
    try expectEqual(cluster, [0, 1, 3])
    // Later entries of the lost node change nothing.
    try cluster.bases[2].append(cluster.value("ghost"))
    let before = cluster.bases[0].length
    try cluster.settle([0, 1, 3, 2])
    #expect(try !blocks(cluster.bases[0]).contains(cluster.value("ghost")))
    #expect(cluster.bases[0].length >= before)
    try expectEqual(cluster, [0, 1, 3])
  }

  /// A writer signed two histories, and one node has seen the other one. It takes no more blocks of that log, so it can
  /// never order entries that refer to them. It follows the state that the others sign, until the writer is removed.
  @Test func frozenLogDoesNotStopTheBase() throws {
    var cluster = try StoreCluster(3)
    try cluster.bases[0].appendAck()
    for i in 1...2 { try cluster.bases[0].append(cluster.addition(of: i)) }
    try cluster.settle([0, 1, 2])
    for i in 0..<3 { try cluster.bases[i].append(cluster.value("\(i)")) }
    try cluster.settle([0, 1, 2])
    let key = try #require(cluster.bases[1].local).key
    try cluster.stores[0].get(key: key).freeze()

    for i in 0..<6 {
      try cluster.bases[1 + i % 2].append(cluster.value("later \(i)"))
      // The node first hears of the signed state, and then fetches it.
      for _ in 0..<3 {
        try cluster.settle([0, 1, 2])
        cluster.now += 5_000
      }
      #expect(cluster.bases[0].signedLength == cluster.bases[2].signedLength, "value \(i)")
    }
    #expect(cluster.bases[0].fastForwardCount > 0)
    // It cannot vote on entries that it cannot order, so it is replaced, and then the writer with two histories.
    for (old, new, nodes) in [(0, 3, [1, 2, 3]), (1, 4, [1, 2, 3, 4])] {
      try cluster.add(seed: UInt8(new + 1))
      try cluster.bases[2].append([cluster.removal(of: old), cluster.addition(of: new)])
      for _ in 0..<2 { try cluster.settle(nodes) }
      #expect(cluster.bases[new].isIndexer)
    }
    for i in 2...4 { try cluster.bases[i].append(cluster.value("without them \(i)")) }
    try cluster.settle([2, 3, 4])
    try expectEqual(cluster, [2, 3, 4])
  }

  /// An indexer's log is frozen at all peers, which therefore do not extend the part that a node has. The node cannot order
  /// the entries that refer to the rest, and does not know why.
  @Test func logThatNoPeerExtendsDoesNotStopTheBase() throws {
    var cluster = try StoreCluster(4)
    try cluster.bases[0].appendAck()
    for i in 1...2 { try cluster.bases[0].append(cluster.addition(of: i)) }
    try cluster.settle([0, 1, 2, 3])
    try cluster.bases[1].append(cluster.value("of two histories"))
    try cluster.settle([0, 1, 2])
    for i in [0, 2] { try cluster.stores[i].get(key: #require(cluster.bases[1].local).key).freeze() }
    for i in 0..<20 { try cluster.bases[0].append(cluster.value("later \(i)")) }
    for _ in 0..<4 {
      try cluster.settle([0, 2, 3])
      cluster.now += 5_000
    }
    #expect(cluster.bases[3].fastForwardCount == 1)
    try expectEqual(cluster, [0, 2, 3])
  }

  /// In a quiet base, nothing else would start the next attempt. A claim that no peer backs is forgotten in the end.
  @Test func failedFastForwardIsTriedAgainSoon() throws {
    var cluster = try StoreCluster(2)
    for i in 0..<20 { try cluster.bases[0].append(cluster.value("\(i)")) }
    try cluster.settle([0, 1])
    let base = cluster.bases[1]
    base.noteRemoteLength(of: base.systemKey, base.length + 100)
    try base.fastForward(now: cluster.now)
    var attempts: [UInt64] = []
    while let time = base.fastForwardDeadline, time < cluster.now + 600_000 {
      let wasRunning = base.isFastForwarding
      try base.fastForward(now: time)
      if base.isFastForwarding, !wasRunning { attempts.append(time - cluster.now) }
    }
    #expect(attempts.count == 5 && attempts[0] <= 12_000 && base.fastForwardDeadline == nil, "\(attempts)")
  }

  /// A log was frozen everywhere while a node was away, so that it can never order the nodes that refer to it. Meanwhile
  /// most indexers were replaced, and only new ones sign the present state.
  @Test func frozenLogDoesNotKeepANodeOnAnOldSystemCore() throws {
    var cluster = try StoreCluster(7)
    try cluster.bases[0].appendAck()
    for i in 1...2 { try cluster.bases[0].append(cluster.addition(of: i)) }
    try cluster.settle([0, 1, 2])
    for i in 0..<3 { try cluster.bases[i].append(cluster.value("\(i)")) }
    try cluster.bases[0].append(cluster.addition(of: 3, isIndexer: false))
    try cluster.settle([0, 1, 2, 3, 4])
    let absent = cluster.bases[4]
    let old = absent.system.view.key

    try cluster.bases[3].append(cluster.value("of two histories"))
    let others = [0, 1, 2, 5, 6]
    try cluster.settle(others + [3])
    let key = try #require(cluster.bases[3].local).key
    for i in others + [3] { try cluster.stores[i].get(key: key).freeze() }
    for i in 5...6 {
      try cluster.bases[2].append(cluster.addition(of: i))
      try cluster.settle(others)
    }
    for i in 0...1 {
      try cluster.bases[2].append(cluster.removal(of: i))
      try cluster.settle(others)
    }
    let present = [2, 5, 6]
    for i in 0..<60 { try cluster.bases[present[i % 3]].append(cluster.value("later \(i)")) }
    try cluster.settle(present)
    #expect(cluster.bases[2].system.view.key != old)

    for _ in 0..<10 {
      try cluster.settle(present + [4])
      cluster.now += 5_000
    }
    try expectEqual(cluster, present + [4])
  }

  /// A node whose own log is frozen writes nothing more, and does not try to.
  @Test func nodeWithAFrozenLogStopsWriting() throws {
    var cluster = try StoreCluster(2)
    try cluster.bases[0].appendAck()
    try cluster.bases[0].append(cluster.addition(of: 1))
    try cluster.settle([0, 1])
    try cluster.bases[0].append(cluster.value("open"))
    try cluster.download(1, from: [0])
    let base = cluster.bases[1]
    try base.advance()
    #expect(base.isWritable && base.needsAck())
    try cluster.stores[1].get(key: #require(base.local).key).freeze()
    #expect(!base.isWritable && !base.needsAck() && !base.needsAck(isStalled: true))
    #expect(throws: AutobaseError.notWritable) { try base.append(cluster.value("no")) }
    #expect(throws: AutobaseError.notWritable) { try base.appendAck() }
    #expect(try !base.acknowledge())
  }

  /// The smallest lead of a signed state that makes a node jump to it, as in the reference.
  ///
  /// - Parameter file: the member of the behaviour vectors.
  static func threshold(_ file: JSON) throws {
    let results = try file.members("results")
    for (count, expected) in results {
      var cluster = try StoreCluster(2)
      try cluster.bases[0].append([cluster.value("a")])
      try cluster.bases[0].append([cluster.value("b")])
      try cluster.settle([0, 1])
      let from = cluster.bases[1].length
      for i in 0..<(try #require(Int(count))) { try cluster.bases[0].append(cluster.value("\(i)")) }
      // The reader hears of the length before it gets the writer's blocks.
      cluster.bases[1].noteRemoteLength(of: cluster.bases[0].system.view.key, cluster.bases[0].length)
      try cluster.bases[1].fastForward(now: 0)
      let isWorthwhile = cluster.bases[1].isFastForwarding
      #expect(isWorthwhile == !expected.isNull, "\(count)")
      while cluster.bases[1].isFastForwarding {
        try cluster.download(1, from: [0])
        if try cluster.bases[1].fastForward(now: 0) { break }
      }
      let to = cluster.bases[1].length
      if isWorthwhile {
        #expect(expected == [number(to), number(from)], "\(count)")
        #expect(cluster.bases[1].fastForwardCount == 1)
      } else {
        #expect(to == from, "\(count)")
      }
    }
    #expect(!results.isEmpty)
  }

  /// If no peer answers, the node gives up after a while, and tries again later.
  @Test func unansweredFastForwardTimesOut() throws {
    var cluster = try StoreCluster(2)
    try cluster.bases[0].append(cluster.value("a"))
    try cluster.settle([0, 1])
    let base = cluster.bases[1]
    base.noteRemoteLength(of: base.system.view.key, 1000)
    try base.fastForward(now: 1000)
    #expect(base.isFastForwarding && base.fastForwardDeadline == 6000)
    #expect(base.fastForwardWait?.contains("block") == true || base.fastForwardWait?.contains("head") == true)
    #expect(
      !base.wantedCores.contains { $0.role == .writer && $0.download == .everything && $0.key != base.local?.key })
    try base.fastForward(now: 5999)
    #expect(base.isFastForwarding)
    try base.fastForward(now: 6000)
    #expect(!base.isFastForwarding)
    try base.fastForward(now: 7000)
    #expect(!base.isFastForwarding)
    try base.fastForward(now: 11_000)
    #expect(base.isFastForwarding)
  }

  /// If another process has extended the view cores in the store beyond the applied state, the node does not show these
  /// blocks, and reaches the same state by itself.
  @Test func longerStoredCoresDoNotChangeTheState() throws {
    var cluster = StoreCluster()
    cluster.options.fastForwards = false
    try cluster.add(seed: 1)
    try cluster.add(seed: 2)
    try cluster.bases[0].append(cluster.value("a"))
    try cluster.settle([0, 1])
    for i in 0..<10 { try cluster.bases[0].append(cluster.value("\(i)")) }
    let reader = cluster.bases[1]
    let (length, blocks) = (reader.length, try self.blocks(reader))
    for view in reader.allViews where view.name != ViewSet.encryptionName {
      let (source, copy) = (try cluster.stores[0].get(key: view.key), try cluster.stores[1].get(key: view.key))
      let upgrade = ProofRequest(
        upgrade: .init(start: copy.length, length: source.length - copy.length), manifest: copy.manifest == nil)
      try copy.apply(source.proof(for: upgrade))
      #expect(copy.length == source.length)
    }
    try reader.advance()
    #expect(reader.length == length && reader.signedLength == length)
    #expect(try self.blocks(reader) == blocks)
    let again = try Autobase(cluster.stores[1], RecordedApplication(), key: reader.key, options: cluster.options)
    #expect(again.length == length)
    #expect(try self.blocks(again) == blocks)
    // Half of the log arrives, then the rest.
    let log = try cluster.stores[0].get(key: reader.key)
    for i in 2..<log.length {
      try cluster.bases[1].advance()
      let copy = try cluster.stores[1].get(key: reader.key)
      if copy.length < i {
        try copy.apply(
          log.proof(for: ProofRequest(upgrade: .init(start: copy.length, length: log.length - copy.length))))
      }
      for index in 0..<i where try !copy.has(index) {
        try copy.apply(
          log.proof(
            for: ProofRequest(block: .init(index: index, nodes: try copy.missingNodes(block: index)))))
      }
      try reader.advance()
      if i % 3 == 0 { try again.advance() }
    }
    try cluster.settle([0, 1])
    try again.advance()
    try expectEqual(cluster)
    #expect(again.length == reader.length && again.signedLength == reader.signedLength)
    #expect(reader.signedLength == reader.length)
  }

  private func blocks(_ base: Autobase) throws -> [[UInt8]] {
    let view = try base.view("view")
    return try (0..<view.length).map { try view.block(at: $0) }
  }

  private func expectEqual(_ cluster: StoreCluster, _ nodes: [Int]? = nil) throws {
    let bases = (nodes ?? Array(cluster.bases.indices)).map { cluster.bases[$0] }
    for base in bases {
      #expect(base.system.view.key == bases[0].system.view.key)
      #expect(try base.system.view.storedBlocks() == bases[0].system.view.storedBlocks())
      #expect(try base.view("view").key == bases[0].view("view").key)
      #expect(try blocks(base) == blocks(bases[0]))
      #expect(base.indexedLength == bases[0].indexedLength)
      #expect(try base.view("view").signedLength == bases[0].view("view").length)
    }
  }
}
