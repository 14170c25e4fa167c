import Autobase
import CompactEncoding
import Corestore
import Glibc
import HypercoreCrypto
import Registry
import TestSupport
import Testing

@testable import RegistryNode

/// Members that run a release before ``OldestRelease``.
@Suite struct OldReleaseTests {
  private let cluster = MemoryCluster(seed: 136)

  private func isRefused(software: String?, operations: [UInt64]?) throws -> Bool {
    var joiner = LiveStatus.Node(key: Fixed32(), card: nil)
    (joiner.software, joiner.operations) = (software, operations)
    let refusal = try MemberCheck(cluster.members[0].node) { [joiner] _ in joiner }.refusalOfVote(for: Fixed32())
    if case .tooOld = refusal?.reason { return true }
    return false
  }

  @Test func theHeartbeatDecidesAboutTheVote() throws {
    try cluster.add()
    let all = RegistryOperation.ids
    for software in ["hypertools 0.1.0", "hypertools 0.5.0", "hypertools 0.5.12"] {
      #expect(try isRefused(software: software, operations: all), "\(software)")
    }
    for software in ["hypertools 0.6.0", "hypertools 0.10.0", "hypertools 1.0.0", "hypertools", "shop 0.1.0"] {
      #expect(try !isRefused(software: software, operations: all), "\(software)")
    }
    let before = all.filter { $0 < DatabaseOperation.Common.resolve.rawValue }
    #expect(try isRefused(software: "hypertools", operations: before), "a program that names no release")
    #expect(try !isRefused(software: nil, operations: nil), "a JavaScript node")
  }

  /// The notes of 0.5.0 lack the last three fields.
  @Test func anOldStageIsAProblem() throws {
    let directory = TemporaryDirectory()
    let stages = try NodeStage.allCases.map { try StageNotes($0, directory: directory.path) }
    for stage in stages { stage.write(StageNote()) }
    #expect(NodeStage.waits(directory: directory.path).isEmpty)

    let body = Array(StageNote().encoded().dropLast(3))
    let bytes = Writer.bytes {
      $0.fixed32(Blake2b.hash([body]))
      $0.buffer(body)
    }
    let file = open(NodeStage.order.path(in: directory.path), O_WRONLY)
    defer { close(file) }
    try #require(pwrite(file, bytes, bytes.count, 16) == bytes.count)
    let waits = withExtendedLifetime(stages) { NodeStage.waits(directory: directory.path) }
    #expect(waits.map(\.reason) == ["old-release"] && waits.first?.isLasting == true)

    var member = LiveStatus.Node(key: Fixed32(), card: nil)
    member.voteObstacle = VoteObstacle(reason: "old-release", isLasting: false)
    #expect(member.runsOldRelease)
  }

  @Test func aMemberIsAProblemUntilItIsUpgraded() throws {
    let first = try cluster.add()
    func problems() throws -> [String] { try first.driver.status(at: cluster.now).problems.map(\.reason) }
    let store = try Corestore.inMemory(primaryKey: Fixed32([UInt8](repeating: 7, count: 32)))
    cluster.software = "hypertools 0.5.0"
    let key = try #require(try cluster.add(store).node.localKey)
    cluster.connectAll()
    try cluster.run(3_000)
    #expect(try problems() == [], "the node is no member yet")

    try first.node.base.append(DatabaseOperation.addPlainWriter(key.bytes).encoded())
    first.driver.committed(at: cluster.now)
    try cluster.run(3_000)
    #expect(try problems() == ["old-release"])

    try cluster.stop(1)
    cluster.software = "hypertools 0.6.0"
    try cluster.restart(1, store)
    try cluster.run(3_000)
    #expect(try problems() == [])
  }
}
