import Hypercore
import Testing

@testable import Replication

/// The arguments say whether the blocks travel in sections.
@Suite struct BackfillTests {
  private let network = TestNetwork(seed: 1)

  /// A log of 600 blocks, and a copy that follows it from block 512 on, and has just requested the earlier ones.
  private func start(_ usesSections: Bool) throws -> (source: TestNode, copy: TestNode) {
    var settings = ReplicationSettings()
    settings.asksForSections = usesSections
    let source = network.add(try TestNode(testKeyPair(7)))
    let copy = network.add(try TestNode(nil, key: source.log.key, settings: settings))
    try source.append(testBlocks(0..<600))
    copy.replicator.downloadPolicy = .ranges([512..<1 << 53])
    try network.connect(copy, source)
    try network.run()
    for peer in copy.replicator.peers { _ = Sections.areKnown(to: peer) }
    try network.run()
    copy.replicator.setBackfill(0..<512)
    try #require(copy.replicator.inFlight.contains(0))
    return (source, copy)
  }

  @Test(arguments: [false, true]) func nothingWaitsForIt(usesSections: Bool) throws {
    let (source, copy) = try start(usesSections)
    repeat { #expect(copy.replicator.status.waits.isEmpty) } while network.step()
    #expect(try copy.equals(source))
  }

  @Test(arguments: [false, true]) func answersFromBeforeANewCutAreDropped(usesSections: Bool) throws {
    let (_, copy) = try start(usesSections)
    try copy.log.setCut(Cut(start: 10, state: 0))
    try network.run()
    copy.replicator.setBackfill(0..<512)
    try network.run()
    #expect(try copy.log.storedBlockIndexes(in: 0..<600, limit: .max) == Array(10..<600))
  }

  @Test(arguments: [false, true]) func peerThatCompactsMeanwhileStillSendsNewBlocks(usesSections: Bool) throws {
    let (source, copy) = try start(usesSections)
    try source.clear(0..<512)
    try source.append(testBlocks(600..<610))
    try network.run()
    #expect(try copy.log.has(512..<610) && copy.replicator.firstOffered(in: 0..<512) == nil)
    #expect(copy.replicator.nextDeadline == nil)
  }
}
