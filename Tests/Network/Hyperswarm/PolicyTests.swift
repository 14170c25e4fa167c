import ByteCoding
import Hyperswarm
import JSON
import TestSupport
import Testing

/// The decisions of one swarm, without a network.
@Suite struct PolicyTests {
  private final class Stub: SwarmConnection {
    typealias Failure = String
    let isOutgoing: Bool
    var (isUsed, isUnanswered, isSilent, isClosed) = (false, false, false, false)
    var silenceMilliseconds: UInt64 = 0

    init(isOutgoing: Bool) { self.isOutgoing = isOutgoing }
    func probe() { isUnanswered = true }
    func closeAsDuplicate() { isClosed = true }
  }

  private func key(_ number: Int) -> Fixed32 {
    Fixed32([UInt8(number >> 8), UInt8(number & 255)] + [UInt8](repeating: 0, count: 30))!
  }

  private func swarm(own: Int = 0, named: [Int] = [], found: [Int] = []) -> Swarm<Stub> {
    let swarm = Swarm<Stub>(ownKey: key(own), named: named.map(key), generator: SeededGenerator(seed: 1))
    swarm.start(now: 0)
    for number in found { swarm.found(key(number), now: 0) }
    return swarm
  }

  /// Lets every attempt fail at once for an hour, and returns their times.
  private func failures(_ swarm: Swarm<Stub>) -> [UInt64] {
    var times: [UInt64] = []
    while let now = swarm.nextDeadline, now < 3_600_000, times.count < 1_000 {
      times.append(now)
      for key in swarm.advance(to: now) { swarm.failed(key, because: "silence", now: now) }
    }
    return times
  }

  @Test func prioritiesAndWaitsAreThoseOfTheReference() throws {
    let cases = try Vectors.load("05-policies").at("swarmPeers").list("cases")
    for item in cases {
      var rank = PeerRank(isNamed: try item.flag("explicit"))
      rank.isProven = try item.flag("proven")
      rank.isBanned = try item.flag("banned")
      rank.failureCount = Int(try item.number("attempts"))
      #expect(try rank.priority == item.at("priority").unsigned.map { Int($0) }, "\(item)")
      #expect(try rank.wait == item.at("backoff").unsigned.map { PeerRank.waits[Int($0)] }, "\(item)")
      #expect(try rank.countedFailures == Int(item.number("attemptsAfter")), "\(item)")
    }
    #expect(!cases.isEmpty)
  }

  @Test(arguments: [10, 60_000] as [UInt64]) func duplicatesAreSettledAsByTheReference(age: UInt64) throws {
    let cases = try Vectors.load("05-policies").at("duplicates").list("cases")
    for item in cases {
      let swarm = swarm(own: try item.flag("ownKeyIsLarger") ? 2 : 0, found: [1])
      let (old, new) = (Stub(isOutgoing: true), Stub(isOutgoing: false))
      #expect(swarm.admits(old, with: key(1), now: 0))
      old.isUsed = try item.flag("used")
      let keepsNew = try item.text("keep") == "incoming"
      #expect(swarm.admits(new, with: key(1), now: age) == keepsNew, "\(item)")
      old.silenceMilliseconds = SwarmLimits.answerPeriod
      #expect(swarm.advance(to: age + SwarmLimits.answerPeriod).isEmpty)
      #expect(swarm.peer(key(1))?.connection === (keepsNew ? new : old), "\(item)")
      #expect(old.isClosed == keepsNew && new.isClosed != keepsNew, "\(item)")
    }
    #expect(!cases.isEmpty)
  }

  @Test func newConnectionTakesThePlaceOfAUsedOneOnlyAfterThatHasClosed() {
    let swarm = swarm(own: 2, found: [1])
    let (old, new) = (Stub(isOutgoing: true), Stub(isOutgoing: false))
    old.isUsed = true
    #expect(swarm.admits(old, with: key(1), now: 0))
    var wasClosed: [Bool] = []
    swarm.onChange = { _ in wasClosed.append(old.isClosed) }
    #expect(swarm.admits(new, with: key(1), now: 60_000))
    swarm.closed(old, with: key(1), because: "duplicate", now: 60_000)
    #expect(wasClosed == [true] && swarm.peers[0].connection === new && swarm.nextDeadline == nil)
  }

  @Test func callersMayHaveManyConnectionsWithOneKey() {
    let swarm = swarm()
    let connections = (0..<3).map { _ in Stub(isOutgoing: false) }
    for connection in connections { #expect(swarm.admits(connection, with: key(1), now: 0)) }
    swarm.found(key(1), now: 0)
    #expect(swarm.peers[0].connection === connections[2] && swarm.nextDeadline == nil)
    #expect(connections.allSatisfy { !$0.isClosed })
  }

  @Test func peerThatNeverAnsweredIsForgottenUntilTheNextSearch() {
    let swarm = swarm(found: [1])
    #expect(failures(swarm).count == 4 && swarm.peers.isEmpty)
    swarm.found(key(1), now: 600_000)
    #expect(failures(swarm).count == 4)
  }

  @Test func peerThatWasConnectedIsDialledUntilTheNextSearchAndNoMoreOftenThanAllowed() throws {
    let swarm = swarm(found: [1])
    let connection = Stub(isOutgoing: false)
    #expect(swarm.admits(connection, with: key(1), now: 0))
    swarm.closed(connection, with: key(1), because: "lost", now: 20_000)
    let times = [20_000] + failures(swarm)
    for (index, wait) in zip(times.dropFirst(), times).map(-).enumerated() {
      let longest = PeerRank.waits[min(index, 2)]
      #expect((longest * 2 / 3...longest).contains(wait))
    }
    #expect(try #require(times.last) > 20_000 + 720_000 && swarm.peers.isEmpty)
  }

  @Test func namedPeerIsNeverGivenUp() {
    let swarm = swarm(named: [0, 1, 1])
    swarm.ban(key(1))
    #expect(failures(swarm).count > 6 && swarm.peers.count == 1 && swarm.nextDeadline != nil)
    swarm.stop()
    #expect(swarm.nextDeadline == nil)
  }

  @Test func onlyAStableConnectionResetsTheWait() {
    let swarm = swarm(named: [1])
    let counts = [5, 5, 5, SwarmLimits.stablePeriod].map { duration in
      let (connection, now) = (Stub(isOutgoing: true), swarm.nextDeadline ?? 0)
      #expect(swarm.advance(to: now) == [key(1)] && swarm.admits(connection, with: key(1), now: now))
      swarm.closed(connection, with: key(1), because: "closed", now: now + duration)
      return swarm.peers[0].rank.failureCount
    }
    #expect(counts == [1, 2, 3, 1] && swarm.peers[0].connectionCount == 4)
  }

  @Test func bannedPeerIsNotDialled() {
    let swarm = swarm(found: [1])
    swarm.ban(key(1))
    swarm.found(key(1), now: 1)
    #expect(swarm.nextDeadline == nil)
  }

  @Test func searchesCannotMakeANodeKeepOrDialWithoutLimit() {
    let swarm = swarm(found: Array(1...1_000))
    #expect(swarm.peers.count == SwarmLimits.foundCount)
    var keys = swarm.advance(to: 250)
    #expect(keys.count == 3 && swarm.nextDeadline == 1_250)
    // A peer that was just lost comes before those that were never tried.
    let lost = Stub(isOutgoing: true)
    #expect(swarm.admits(lost, with: keys[0], now: 250))
    swarm.closed(lost, with: keys[0], because: "lost", now: 250)
    let next = swarm.advance(to: 1_250)
    #expect(next.count == 3 && next[0] == keys[0])
    keys += next.dropFirst()
    while !keys.isEmpty {
      for key in keys { #expect(swarm.admits(Stub(isOutgoing: true), with: key, now: 1_250)) }
      keys = swarm.advance(to: 1_250)
    }
    #expect(swarm.peers.count { $0.connection != nil } == 64 && swarm.nextDeadline == nil)
  }
}
