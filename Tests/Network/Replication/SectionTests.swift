import ByteCoding
import Hypercore
import HypercoreCrypto
import Testing

@testable import Replication

@Suite struct SectionTests {
  private func writer(_ count: Int) throws -> TestNode {
    let node = try TestNode(testKeyPair(7))
    try node.append(testBlocks(0..<count))
    return node
  }

  private func reader(_ policy: DownloadPolicy = .everything) throws -> TestNode {
    var settings = ReplicationSettings()
    settings.asksForSections = true
    let node = try TestNode(nil, key: Manifest(publicKey: testKeyPair(7).publicKey).key, settings: settings)
    node.replicator.downloadPolicy = policy
    return node
  }

  private func hasSection(_ line: TestLine) -> Bool {
    line.peer?.requests.entries.contains { $0.kind == .section } == true
  }

  @Test func sectionOfTooManyBlocksIsRefused() throws {
    func payload(_ count: Int) -> ArraySlice<UInt8> {
      let message = SectionMessage.section(id: 1, blocks: Array(repeating: [], count: count), proof: [])
      return Writer.bytes { message.encode(into: &$0) }[...]
    }
    #expect(try SectionMessage(payload(4_096)) != nil)
    #expect(throws: (any Error).self) { try SectionMessage(payload(4_097)) }
  }

  /// The blocks that follow a large one do not fit into its section.
  @Test(arguments: 0..<4 as Range<UInt64>)
  func copyIsWholeAndCanServeSingleBlocks(seed: UInt64) throws {
    let network = TestNetwork(seed: seed)
    let (source, copy) = (network.add(try writer(.random(in: 1_500..<2_500, using: &network.random))), try reader())
    try source.append([[UInt8](repeating: 1, count: 1 << 20)] + testBlocks(0..<500, "late"))
    let (line, _) = try network.connect(network.add(copy), source)
    var gotCount = 0
    for index in [0, 700, 1_499] as [UInt64] { copy.replicator.get(index) { _ in gotCount += 1 } }
    while !hasSection(line) { try #require(network.step()) }
    try source.append(testBlocks(0..<300, "meanwhile"))
    try network.run(milliseconds: 5_000)
    #expect(try copy.equals(source) && gotCount == 3)
    #expect(copy.replicator.traffic.blocksDownloaded == source.log.length)
    #expect(copy.replicator.inFlight.pages.values.allSatisfy { $0.allSatisfy { $0 == 0 } })

    let plain = network.add(try TestNode(nil, key: source.log.key))
    plain.replicator.downloadPolicy = .everything
    try network.connect(plain, copy)
    try network.run(milliseconds: 5_000)
    #expect(try plain.equals(source))
  }

  @Test func sectionsNeedAFractionOfTheBytes() throws {
    let byteCounts = try [true, false].map { knowsSections in
      let network = TestNetwork(seed: 1)
      let (source, copy) = (network.add(try writer(3_000)), network.add(try reader()))
      let (_, far) = try network.connect(copy, source)
      if !knowsSections { far.peer?.sections.giveUp() }
      var byteCount = 0
      network.mangle = { byteCount += $1.count }
      try network.run()
      #expect(try copy.equals(source))
      return byteCount
    }
    #expect(byteCounts[0] * 3 < byteCounts[1])
  }

  @Test func onlyWantedBlocksAreFetched() throws {
    let network = TestNetwork(seed: 2)
    let copy = network.add(try reader(.ranges([100..<1_301, 1_500..<1_503])))
    try network.connect(copy, network.add(try writer(2_000)))
    try network.run()
    #expect(try copy.log.storedBlockIndexes(in: 0..<2_000, limit: .max) == Array(100..<1_301) + [1_500, 1_501, 1_502])
  }

  enum Fault: CaseIterable { case changesBlocks, stalls, hangsUp, clearsBlocks }

  @Test(arguments: Fault.allCases)
  func anotherPeerMakesUpForOneThat(_ fault: Fault) throws {
    let network = TestNetwork(seed: 3)
    let (bad, good, copy) = (network.add(try writer(2_000)), network.add(try writer(2_000)), network.add(try reader()))
    let (line, far) = try network.connect(copy, bad)
    while !hasSection(line) { try #require(network.step()) }
    switch fault {
    case .changesBlocks: network.mangle = { if $0 === line, $1.count > 8_000 { $1[$1.count - 2_000] ^= 1 } }
    case .stalls: network.stalled = [ObjectIdentifier(far)]
    case .hangsUp: line.hangUp()
    case .clearsBlocks: try bad.clear(1_000..<1_010)
    }
    try network.run()
    #expect(try fault == .changesBlocks ? line.peer?.malformedAnswers != 0 : !copy.log.has(0..<2_000))
    try network.connect(copy, good)
    try network.run(milliseconds: 20_000)
    #expect(try copy.equals(good))
  }
}
