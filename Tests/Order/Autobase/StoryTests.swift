import CompactEncoding
import Corestore
import Hypercore
import Testing

@testable import Autobase

/// How nodes find the present, whatever happened to the others. The rule is at the head of `FastForward.swift`.
@Suite struct StoryTests {
  /// Each member hands over to the next one, and is then gone for good.
  private func succession(_ names: [String]) throws -> Story {
    let story = try Story(names[0])
    for (old, new) in zip(names, names.dropFirst()) {
      try story.joins(new, old)
      try story.remove(old, new, old)
      try story.writes(new, 20)
    }
    return story
  }

  @Test func newNodeJoinsTheLastOfManyGenerations() throws {
    let story = try succession(["ann", "bob", "cat", "dan"])
    try story.joins("eve", "dan")
    try story.expectAgreement("dan", "eve")
  }

  /// The last member has never read the logs of the indexers that followed the founder.
  @Test func newNodeJoinsAMemberThatKnewNoEarlierOne() throws {
    let story = try succession(["ann", "bob", "cat"])
    try story.arrives("dan")
    story["dan"].setFastForwardTarget(story["cat"].systemKey)
    try story["dan"].fastForward(now: story.cluster.now)
    try story.meet("cat", "dan")
    try story["cat"].append(story.cluster.addition(of: story.place("dan")))
    try story.meet("cat", "dan")
    try story.remove("cat", "dan", "cat")
    try story.restarts("dan")
    try story.arrives("eve")
    try story.meet("dan", "eve")
    try story.expectAgreement("dan", "eve")
  }

  /// An indexer returns far behind, and the others are lost while it catches up. It goes on from what it had.
  @Test func indexerKeepsAWholeViewWhileItCatchesUp() throws {
    let story = try Story("ann")
    try story.joins("bob", "ann")
    try story.joins("cat", "ann", "bob")
    let known = try story.values("cat")
    try story.writes("ann", 200)
    try story.meet("ann", "bob")
    story.cluster.blockBudget = 60
    story["cat"].noteRemoteLength(of: story["ann"].systemKey, story["ann"].signedLength)
    try story["cat"].fastForward(now: story.cluster.now)
    try story.meet("cat", "ann", "bob")
    story.cluster.blockBudget = nil
    try story.meet("cat")
    try story.goesOnAlone("cat")
    #expect(try story.values("cat").starts(with: known))
    try story.expectAgreement("cat")
  }

  /// A majority of indexers is a majority of copies only if each of them has one.
  @Test func newNodeBecomesAnIndexerWhenItHasTheWholeView() throws {
    let story = try Story("ann", writes: 200)
    try story.arrives("bob")
    try story["ann"].append(story.cluster.addition(of: story.place("bob")))
    story.cluster.blockBudget = 60
    try story.meet("ann", "bob")
    #expect(story["bob"].fastForwardCount == 1 && story["ann"].activeIndexerCount == 1)
    story.cluster.blockBudget = nil
    try story.meet("ann", "bob")
    #expect(story["ann"].activeIndexerCount == 2)
    try story.expectAgreement("ann", "bob")
  }

  @Test func memberReturnsAfterAllThatItKnewAreGone() throws {
    let story = try Story("ann")
    try story.joins("zoe", "ann", asIndexer: false)
    for (old, new) in [("ann", "bob"), ("bob", "cat"), ("cat", "dan")] {
      try story.joins(new, old)
      try story.remove(old, new, old)
      try story.writes(new, 20)
    }
    try story.meet("dan", "zoe")
    try story.expectAgreement("dan", "zoe")
  }

  @Test func writerGoesOnWhenAllIndexersAreLost() throws {
    let story = try Story("ann")
    try story.joins("bob", "ann", asIndexer: false)
    try story.writes("bob", 1)
    try story.meet("ann", "bob")
    try story.goesOnAlone("bob")
    try story.writes("bob", 20)
    try story.joins("cat", "bob")
    try story.remove("bob", "cat", "bob")
    try story.joins("dan", "cat")
    try story.expectAgreement("cat", "dan")
  }

  /// The founder does not know that it was removed, takes the others for lost, and is the first that a new node meets.
  @Test func removedFounderDoesNotDecideWhereNewNodesBegin() throws {
    let story = try Story("ann")
    try story.joins("bob", "ann")
    try story.joins("cat", "ann", "bob")
    try story.remove("ann", "bob", "cat")
    let present = story["bob"].systemKey
    try story.writes("bob", 20)
    try story.meet("bob", "cat")
    try story.goesOnAlone("ann")
    try story.writes("ann", 100)
    try story.arrives("dan")
    try story.meet("ann", "dan")
    try story.meet("ann", "bob", "cat", "dan")
    #expect(story["bob"].systemKey == present)
    try story.expectAgreement("bob", "cat", "dan", "ann")
  }

  /// Each of two indexers has gone on alone, and one of them is lost. Whichever line is the greater, the living one wins.
  @Test(arguments: [("ann", "bob"), ("bob", "ann")])
  func followerOfALostNodeDragsNobodyAlong(lost: String, living: String) throws {
    let story = try Story("ann")
    try story.joins("bob", "ann")
    try story.joins("cat", "ann", "bob")
    try story.goesOnAlone(lost)
    try story.meet(lost, "cat")
    try story.goesOnAlone(living)
    let present = story[living].systemKey
    try story.meet(living, "cat")
    #expect(story[living].systemKey == present)
    try story.expectAgreement(living, "cat")
  }

  /// Those that were replaced come back while their successors lack a majority.
  @Test func outageUndoesNoReplacement() throws {
    let story = try Story("ann")
    try story.joins("bob", "ann")
    try story.joins("cat", "ann", "bob")
    try story.goesOnAlone("ann")
    try story.joins("dan", "ann")
    let present = story["ann"].systemKey
    try story.meet("ann", "bob", "cat")
    #expect(["ann", "bob", "cat"].allSatisfy { story[$0].systemKey == present })
  }

  /// Nobody can give the others all blocks of the new line, and they follow all the same.
  @Test func membersFollowANodeThatWentOnWithoutAWholeView() throws {
    let story = try Story("ann")
    try story.joins("bob", "ann")
    try story.joins("cat", "ann", "bob")
    try story.store("cat").get(key: story["cat"].view("view").key).clear(3..<4)
    try story.store("cat").get(key: story["cat"].systemKey).clear(4..<5)
    try story.goesOnAlone("cat")
    try story.writes("cat", 20)
    try story.meet("ann", "bob", "cat")
    #expect(story["ann"].systemKey == story["cat"].systemKey && story["bob"].systemKey == story["cat"].systemKey)
  }

  /// The logs arrive while the state is being fetched, and lead further than it.
  @Test func nodeThatOvertakesItsTargetDoesNotGoBack() throws {
    let story = try Story("ann")
    try story.joins("bob", "ann", asIndexer: false)
    try story.writes("ann", 20)
    story.cluster.blockBudget = 0
    for _ in 0..<2 { try story.cluster.turn(1, from: [0]) }
    #expect(story["bob"].isFastForwarding)
    story.cluster.blockBudget = nil
    try story.writes("ann", 20)
    let (source, copy) = (
      try story.store("ann").get(key: story["ann"].key), try story.store("bob").get(key: story["ann"].key)
    )
    try copy.apply(
      source.proof(for: ProofRequest(upgrade: .init(start: copy.length, length: source.length - copy.length))))
    for index in 0..<source.length where try !copy.has(index) {
      try copy.apply(
        source.proof(for: ProofRequest(block: .init(index: index, nodes: copy.missingNodes(block: index)))))
    }
    try story["bob"].advance()
    let count = story["bob"].fastForwardCount
    try story.meet("ann", "bob")
    #expect(story["bob"].fastForwardCount == count)
    try story.expectAgreement("ann", "bob")
  }

  /// The thief continues the founder's log from the time when it was the only indexer, and outdoes the members by far.
  private func theft() throws -> Story {
    let story = try Story("ann")
    try story.joins("bob", "ann")
    try story.joins("cat", "ann", "bob")
    try story.remove("ann", "bob", "cat")
    for _ in 0..<2 { try story.goesOnAlone("ann") }
    // With signers that the members have never heard of, nothing shows that the line is the founder's.
    try story.joins("eve", "ann")
    try story.remove("ann", "eve", "ann")
    try story.remove("bob", "eve")
    try story.remove("cat", "eve")
    try story.writes("eve", 50)
    return story
  }

  @Test func stolenFormerIndexerMovesNoMember() throws {
    let story = try theft()
    let present = story["bob"].systemKey
    try story.quarrel("ann", "eve", "bob", "cat")
    #expect(story["bob"].systemKey == present && story["cat"].systemKey == present)
  }

  @Test func checkpointLeadsAwayFromAThief() throws {
    let story = try theft()
    try story.arrives("dan")
    try story.meet("eve", "dan")
    #expect(story["dan"].systemKey == story["eve"].systemKey)
    try story["dan"].setCheckpoint(story["bob"].systemKey)
    try story.restarts("dan")
    try story.joins("fay", "bob", "cat")
    try story.meet("eve", "dan")
    #expect(story["dan"].fastForwardWait?.contains("signed state with the system key") == true)
    try story.quarrel("eve", "fay", "dan")
    try story.expectAgreement("fay", "dan")
    #expect(!story["dan"].isFastForwarding)
  }

  @Test func storeOfAnEarlierReleaseGetsItsChainFromItsLogs() throws {
    let story = try Story("ann")
    try story.joins("bob", "ann")
    try story.remove("ann", "bob", "ann")
    try story.joins("cat", "bob")
    try story.store("bob").get(key: story["bob"].key).setUserData("hypertools/chain", nil)
    try story.restarts("bob")
    let links = try story["bob"].offer().checkedLinks
    var trail = Trail(founder: story["bob"].key, links)
    trail.follow(links)
    #expect(trail[story["bob"].systemKey] != nil)
  }

  /// The last member had begun to fetch a newer state, of which only the head arrived.
  @Test func memberOffersTheStateThatItHas() throws {
    let story = try Story("ann")
    try story.joins("bob", "ann", asIndexer: false)
    try story.writes("bob", 1)
    try story.meet("ann", "bob")
    try story.writes("ann", 30)
    story.cluster.blockBudget = 0
    try story.meet("ann", "bob")
    story.cluster.blockBudget = nil
    try story.arrives("cat")
    try story.meet("bob", "cat")
    #expect(story["cat"].fastForwardCount == 1)
    try story.expectAgreement("bob", "cat")
  }

  /// Anybody can attach a signed excerpt of the system core to a link. It must also show that the writer is a member.
  @Test func linkOfARemovedWriterProvesNoMembership() throws {
    let story = try Story("ann", writes: 1)
    try story.joins("bob", "ann")
    let writer = try #require(story["bob"].local).key
    func hasLink() throws -> Bool {
      var logs = WriterLogs(story.store("ann"))
      let system = try #require(story.store("ann").get(key: story["ann"].systemKey).manifest)
      return try logs.link(of: writer, asMemberOf: system) != nil
    }
    #expect(try hasLink())
    try story.remove("bob", "ann", "bob")
    #expect(try !hasLink())
  }

  @Test func changedLinksProveNothingElse() throws {
    let story = try Story("ann", writes: 1)
    var offer = try story["ann"].offer()
    let link = try #require(offer.links.first)
    let (writer, core) = (story["ann"].key, story["ann"].systemKey)
    #expect(offer.checkedLinks.map(\.key) == [core])
    offer.links = link.indices.map { index in link.indices.map { $0 == index ? link[$0] ^ 1 : link[$0] } }
    #expect(offer.checkedLinks.allSatisfy { $0.writer == writer && $0.key == core })
  }
}
