import Autobase
import CompactEncoding
import Registry
import RegistryNode
import Testing

/// How each wait ends, at the first of two indexers while it is cut off from the other one.
@Suite final class RequestSchedulerTests {
  private let cluster = MemoryCluster(seed: 84)
  private let scheduler: RequestScheduler
  /// `ok`, or the code of the failure, by the name of the call.
  private var answers: [String: String] = [:]
  private var submitted: [RequestScheduler.Request] = []

  init() throws {
    let (first, second) = (try cluster.add(), try cluster.add())
    cluster.connectAll()
    try first.node.base.append(RegistryOperation.addWriter(WriterKey(try #require(second.node.localKey))).encoded())
    first.driver.committed(at: cluster.now)
    try cluster.run(10_000)
    try #require(second.node.base.isIndexer)
    try cluster.isolate(0)
    let service = RegistryService(first.node, rights: RegistryRights(unnamedWriters: .all))
    scheduler = RequestScheduler(first.driver, service, writeMilliseconds: 10_000) { [cluster] in cluster.now }

    let entry = Entry(name: "a", driveKey: first.node.base.key, type: "text")
    submit("put", .init(right: .write, method: "put-entry", value: entry.encoded()))
    submit("signature", .init(right: .read, method: "wait-signed", value: []))
    submit("quorum", .init(right: .read, method: "fresh/get-entry", value: EntryName("a").encoded()))
    submit("lock", .init(named: "locked") { _ in throw RegistryFailure.busy("held") })
    submit("blocks", .init(named: "sparse") { _ in throw RegistryFailure.missingBlock("absent") })
    try run(100)
    #expect(takeAnswers() == ["put": "ok"])
    #expect(scheduler.waitingCount == 4)
  }

  private func submit(_ name: String, _ call: RegistryService.Call) {
    var call = call
    call.state = call.state ?? CallState()
    let request = scheduler.request(call) { [unowned self] result in
      #expect(answers[name] == nil)
      answers[name] = if case .failure(let failure) = result { failure.code } else { "ok" }
    } resubmit: { [unowned self, call] in
      submit(name, call)
    }
    submitted.append(request)
  }

  /// Only the scheduler's own alarms wake it here, so a deadline without an alarm is never met.
  private func run(_ milliseconds: UInt64) throws {
    for _ in 0..<milliseconds / 50 {
      if !submitted.isEmpty { scheduler.answer(exchange(&submitted, with: [])) }
      try cluster.run(50)
      if scheduler.nextDeadline ?? .max <= cluster.now { scheduler.expire() }
    }
  }

  private func takeAnswers() -> [String: String] { exchange(&answers, with: [:]) }

  @Test func eachWaitHasItsDeadline() throws {
    try run(4_800)
    #expect(takeAnswers() == [:])
    try run(200)
    #expect(takeAnswers() == ["quorum": "NO_MAJORITY"])
    try run(5_000)
    #expect(takeAnswers() == ["lock": "STORE_ERROR"])
    try run(19_800)
    #expect(takeAnswers() == [:])
    try run(200)
    #expect(takeAnswers() == ["signature": "NOT_SIGNED", "blocks": "CATCHING_UP"])
    #expect(scheduler.waitingCount == 0)
  }

  @Test func theOtherIndexerEndsTheWaitsForIt() throws {
    cluster.connectAll()
    try run(4_000)
    #expect(takeAnswers() == ["quorum": "ok", "signature": "ok"])
  }

  @Test func aForcedChangeOfMembersDoesNotOvertakeOneThatWaits() throws {
    let key = try #require(cluster.add().node.localKey)
    for (method, isForced) in [("add-writer", false), ("remove-writer", true)] {
      submit(method, .init(right: .admin, method: method, value: MemberRequest(key, isForced: isForced).encoded()))
      try run(50)
    }
    #expect(takeAnswers() == [:])
    cluster.connectAll()
    try run(4_000)
    #expect(answers["add-writer"] == "ok" && answers["remove-writer"] == "ok")
    #expect(try cluster.members[0].node.base.member(key)?.isRemoved == true)
  }

  @Test func aChangeOfMembersThatAppendsNothingNeedsAMajority() throws {
    let key = try #require(cluster.members[1].node.localKey)
    submit("again", .init(right: .admin, method: "add-writer", value: WriterKey(key).encoded()))
    try run(3_000)
    #expect(takeAnswers() == ["again": "NO_MAJORITY"])
  }

  @Test func aShutdownFirstEndsTheWaitsForOtherNodes() throws {
    scheduler.beginShutdown()
    #expect(takeAnswers() == ["quorum": "STOPPING", "signature": "NOT_SIGNED"])
    submit("late", .init(right: .read, method: "fresh/get-entry", value: EntryName("a").encoded()))
    try run(50)
    #expect(takeAnswers() == ["late": "STOPPING"])
    scheduler.close()
    #expect(takeAnswers() == ["lock": "STOPPING", "blocks": "STOPPING"])
  }

  /// Over HTTP, `STOPPING` is status 503, after which a proxy would send the write again.
  @Test func aStoredWriteIsNeverReportedAsNotStored() throws {
    submit("outcome", .init(named: "wait-signed") { _ in throw RegistryFailure.missingBlock("absent") })
    try run(50)
    scheduler.close()
    #expect(takeAnswers()["outcome"] == "NOT_SIGNED")
  }
}
