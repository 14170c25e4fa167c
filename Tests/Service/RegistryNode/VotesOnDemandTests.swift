import Autobase
import CompactEncoding
import Corestore
import Hypercore
import JSON
import Registry
import TestSupport
import Testing

@testable import RegistryNode

/// When indexers vote at once, and when they rest (ADR 63). Clock and network are simulated, so the counts are exact.
@Suite struct VotesOnDemandTests {
  private let cluster = MemoryCluster(seed: 124)
  private var first: MemoryCluster.Member { cluster.members[0] }

  /// Makes a cluster of indexers, and lets it come to rest.
  private func found(_ count: Int = 3, isLastForeign: Bool = false) throws {
    for number in 1...count { try cluster.add(cards: number < count || !isLastForeign) }
    cluster.connectAll()
    for member in cluster.members.dropFirst() {
      try first.node.base.append(RegistryOperation.addWriter(WriterKey(try #require(member.node.localKey))).encoded())
      first.driver.committed(at: cluster.now)
      try #require(try cluster.run { member.node.base.isIndexer })
    }
    try cluster.run(10_000)
  }

  private func put(_ name: String, at member: MemoryCluster.Member? = nil) throws {
    let member = member ?? first
    try member.put(name)
    member.driver.committed(at: cluster.now)
    try cluster.run(0)
  }

  /// Makes a put that ends a round, and a second one, for which the indexers rest.
  private func beginRest() throws {
    try put("first")
    try #require(try isAllSigned())
    try cluster.run(1)
    try put("second")
    try #require(try !isAllSigned())
  }

  private func isAllSigned() throws -> Bool {
    try cluster.members.allSatisfy { try $0.status().signedLength == $0.status().viewLength }
  }

  private var entryCount: UInt64 { cluster.members.reduce(0) { $0 + ($1.node.base.local?.length ?? 0) } }

  private func ask(_ method: String, _ request: String = "", at member: MemoryCluster.Member) -> RequestScheduler {
    let service = RegistryService(member.node, rights: RegistryRights(unnamedWriters: .all))
    let calls = RequestScheduler(member.drivers.last ?? member.driver, service, writeMilliseconds: 1_000) { [cluster] in
      cluster.now
    }
    var call = RegistryService.Call(right: .read, method: method, value: Array(request.utf8))
    call.state = CallState()
    calls.answer([calls.request(call, reply: { _ in }, resubmit: {})])
    calls.expire()
    return calls
  }

  @Test(arguments: [3, 5]) func aStreamOfPutsNeedsFewVotesAndIsSignedSoon(count: Int) throws {
    try found(count)
    cluster.latencyMilliseconds = 1
    let before = entryCount
    var lengths: [UInt64] = []
    for number in 0..<200 {
      try put("entry \(number)")
      lengths.append(try first.status().viewLength)
      try cluster.run(2)
      // 150 ms are the rest and two rounds.
      if number >= 75 { #expect(try first.status().signedLength >= lengths[number - 75]) }
    }
    try cluster.run(150)
    #expect(try isAllSigned())
    #expect(entryCount - before <= 260)
  }

  @Test func aFollowerOfTheSignedFeedEndsTheRest() throws {
    try found()
    try beginRest()
    let next = try #require(cluster.call(at: 1, "list-entry", ["since": "now"])["next"])
    #expect(try !isAllSigned())
    let calls = ask("list-entry", next.text(), at: cluster.members[1])
    try cluster.run(0)
    #expect(try isAllSigned())
    withExtendedLifetime(calls) {}
  }

  /// Such rounds outlast the grace of the turns, as they do on a slow disk.
  @Test(arguments: [8, 25]) func indexersRestAlsoWhenRoundsAreSlow(latency: UInt64) throws {
    try found()
    cluster.latencyMilliseconds = latency
    let before = entryCount
    var putCount: UInt64 = 0
    for _ in 0..<300 {
      if !first.driver.holdsWrites(at: cluster.now) {
        first.driver.releaseWrites()
        try put("entry \(putCount)")
        putCount += 1
      }
      try cluster.run(4)
    }
    try cluster.run(1_000)
    #expect(try isAllSigned())
    #expect(putCount >= 150, "The turns hold back at most half of the puts")
    #expect(entryCount - before <= putCount * 3 / 2)
  }

  @Test func requestsDoNotPostponeAVoteThatIsDueLater() throws {
    cluster.ackIntervalMilliseconds = 1_000
    try found()
    try cluster.stop(2)
    try put("entry")
    let isLogged = { [first] in try RegistryNode(first.node.store).base.status().wait == .nothing }
    for _ in 0..<200 where try !isLogged() {
      first.driver.requestVotes(at: cluster.now)
      try cluster.run(50)
    }
    #expect(try isLogged())
  }

  @Test func aPutAfterAPauseIsSignedAtOnceAndTheNextAfterTheRest() throws {
    try found()
    try beginRest()
    try cluster.run(98)
    #expect(try !isAllSigned())
    try cluster.run(1)
    #expect(try isAllSigned())
    try cluster.run(100)
    try put("third")
    #expect(try isAllSigned())
  }

  /// Sends each put when the last one is signed at its node, without a request for votes.
  ///
  /// - Returns: the time that the puts have taken.
  private func putAndWatchSignedView(count: Int) throws -> UInt64 {
    let start = cluster.now
    for number in 0..<count {
      try put("watched \(number)")
      while try first.status().signedLength < first.status().viewLength { try cluster.run(1) }
      try cluster.run(2)
    }
    return cluster.now - start
  }

  @Test func aWriterThatWatchesTheSignedViewRarelyWaitsForARest() throws {
    try found()
    cluster.latencyMilliseconds = 1
    // With a rest before each put, they would take more than 20 s.
    #expect(try putAndWatchSignedView(count: 200) < 3_000)
  }

  @Test(arguments: [2, 20]) func aStreamAfterSuchAWriterSoonNeedsFewVotesAgain(gap: UInt64) throws {
    try found()
    cluster.latencyMilliseconds = 1
    _ = try putAndWatchSignedView(count: 5)
    func stream(_ numbers: Range<Int>) throws {
      for number in numbers {
        try put("entry \(number)")
        try cluster.run(gap)
      }
    }
    try stream(0..<60)
    let before = entryCount
    try stream(60..<260)
    #expect(entryCount - before <= (gap == 2 ? 260 : 360))
  }

  @Test(arguments: 0..<3) func aCallerThatWaitsEndsTheRest(node: Int) throws {
    try found()
    try beginRest()
    let calls = ask("wait-signed", at: cluster.members[node])
    #expect(calls.waitingCount == 1)
    try cluster.run(0)
    #expect(try isAllSigned())
    // The caller's next put needs no new request.
    try put("third")
    #expect(try isAllSigned())
  }

  @Test func aFreshReadEndsTheRest() throws {
    try found()
    try beginRest()
    try withExtendedLifetime(ask(CallOptions(.fresh).method("status"), at: cluster.members[2])) { try cluster.run(0) }
    #expect(try isAllSigned())
  }

  @Test func theRequestOfAReadReplicaReachesIndexersThatAreNotItsPeers() throws {
    try found()
    let replica = try cluster.add()
    cluster.connect(3, 0)
    try cluster.run(10_000)
    try beginRest()
    try withExtendedLifetime(ask("wait-signed", at: replica)) { try cluster.run(0) }
    #expect(try isAllSigned())
  }

  @Test func aRequestPassesThroughTheStagesOfANode() throws {
    try found(2)
    let directory = TemporaryDirectory()
    func open() throws -> Corestore { try Corestore(directory: directory.path) }
    _ = try RegistryNode(open(), bootstrap: first.node.base.key)
    let staged = try cluster.addStages(in: directory.path, open: open)
    for other in 0..<2 { cluster.connect(2, other) }
    try first.node.base.append(RegistryOperation.addWriter(WriterKey(try #require(staged.node.localKey))).encoded())
    first.driver.committed(at: cluster.now)
    try #require(try cluster.run { first.node.base.activeIndexerCount == 3 })
    try cluster.run(10_000)
    // Without the second node, each put needs a vote of the `order` stage.
    try cluster.stop(1)
    func isSigned() throws -> Bool { try first.status().signedLength == first.status().viewLength }
    try put("first")
    try cluster.run(30)
    try #require(try isSigned())
    try put("second")
    try cluster.run(30)
    try #require(try !isSigned())
    try withExtendedLifetime(ask("wait-signed", at: staged)) { try cluster.run(30) }
    #expect(try isSigned())
    try cluster.stop(1)
  }

  @Test func aChangeOfTheMembersEndsTheRest() throws {
    try found()
    try beginRest()
    let gate = FeatureGate(first.node)
    try first.node.append([gate.admit(.addPlainWriter([UInt8](repeating: 7, count: 32)))], as: .caller)
    first.driver.committed(at: cluster.now)
    try cluster.run(0)
    #expect(!first.node.base.hasOpenValues)
  }

  @Test func theEntriesOfAMemberWithoutHeartbeatsAreAnsweredAtOnce() throws {
    try found(isLastForeign: true)
    let before = cluster.members.prefix(2).map { $0.node.base.local?.length ?? 0 }
    for number in 0..<10 {
      try put("entry \(number)", at: cluster.members[2])
      #expect(try isAllSigned())
      try cluster.run(2)
    }
    #expect(zip(cluster.members, before).allSatisfy { $0.node.base.local?.length ?? 0 >= $1 + 10 })
  }
}
