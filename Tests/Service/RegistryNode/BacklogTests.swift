import Autobase
import ByteCoding
import Corestore
import HypercoreCrypto
import Registry
import RegistryNode
import TestSupport
import Testing

/// What it costs that a site returns with the writes that it took while it was cut off.
@Suite struct BacklogTests {
  /// An entry of this size costs as much as 50 small ones, so a piece has ten.
  private static let filling = String(repeating: "x", count: 49 * 256)
  private static let count = 80

  /// Lets each of these members write a backlog, without peers.
  private func cutOff(_ numbers: [Int], in cluster: MemoryCluster) throws {
    cluster.latencyMilliseconds = 5
    for number in numbers { try cluster.isolate(number) }
    try cluster.run(20_000)
    for number in numbers {
      for index in 0..<Self.count {
        var entry = Entry(name: "\(number)/\(index)", driveKey: Fixed32(), type: "text")
        entry.description = Self.filling
        try cluster.members[number].node.base.append(RegistryOperation.putEntry(entry).encoded())
      }
      cluster.members[number].driver.committed(at: cluster.now)
    }
    try cluster.run(1_000)
  }

  /// The log of the last member, as another one has it.
  private func backlog(at number: Int, in cluster: MemoryCluster) throws -> AutobaseStatus.Writer {
    let key = cluster.members.last?.node.localKey
    return try #require(try cluster.members[number].node.base.status().writers.first { $0.key == key })
  }

  @Test(arguments: 1...3) func theOthersGoOnWritingAndTheSiteAppliesItsRestOnce(seed: UInt64) throws {
    let cluster = try MemoryCluster(seed: seed, of: nil, count: 3)
    try cutOff([2], in: cluster)
    let (site, start) = (cluster.members[2], cluster.now)
    let (view, end) = (try site.node.base.view(RegistryView.name), try backlog(at: 2, in: cluster).length)
    let fork = view.fork
    for other in 0..<2 { cluster.connect(2, other) }
    var (mostOpen, lastPut, longestWait, forksBeforeEnd) = (UInt64(0), [start, start], UInt64(0), UInt64(0))
    while case let log = try backlog(at: 0, in: cluster), log.indexedLength < end {
      try #require(cluster.now < start + 4_000)
      mostOpen = max(mostOpen, log.orderedLength - log.indexedLength)
      if log.orderedLength + 30 < end { forksBeforeEnd = view.fork - fork }
      for number in 0..<2 where !cluster.members[number].driver.holdsWrites(at: cluster.now) {
        guard cluster.now >= lastPut[number] + 20 else { continue }
        try cluster.members[number].put("\(number)-\(cluster.now)")
        cluster.members[number].driver.committed(at: cluster.now)
        (longestWait, lastPut[number]) = (max(longestWait, cluster.now - lastPut[number]), cluster.now)
      }
      try cluster.run(5)
    }
    #expect(mostOpen <= 22)
    #expect(longestWait > 0 && longestWait < 200)
    #expect(forksBeforeEnd == 0)
    try cluster.settle()
    #expect(try site.node.view.count() >= Self.count)
  }

  /// No piece can become final, since a majority needs a vote that comes after a backlog.
  @Test(arguments: [[2], [0, 1, 2]]) func sitesThatNeedEachOtherMergeAtOnce(apart: [Int]) throws {
    let cluster = try MemoryCluster(seed: 1, of: nil, count: 3)
    try cluster.isolate(1)
    try cutOff(apart, in: cluster)
    cluster.connect(2, 0)
    let end = try backlog(at: 2, in: cluster).length
    try cluster.run(8_000)
    #expect(try backlog(at: 0, in: cluster).indexedLength >= end)
    for other in [0, 2] { cluster.connect(1, other) }
    try cluster.run(8_000)
    try cluster.settle()
    #expect(try cluster.members[1].node.view.count() == apart.count * Self.count)
  }

  @Test func aRemovalTakesInTheRestFirst() throws {
    let cluster = try MemoryCluster(seed: 1, of: nil, count: 3)
    try cutOff([2], in: cluster)
    let log = try backlog(at: 2, in: cluster)
    for other in 0..<2 { cluster.connect(2, other) }
    while try backlog(at: 0, in: cluster).indexedLength < log.length - 60 { try cluster.run(5) }
    try #require(try backlog(at: 0, in: cluster).orderedLength < log.length)
    let node = cluster.members[0].node
    try node.append([FeatureGate(node).admit(.removeWriter(log.key.bytes))], as: .caller)
    cluster.members[0].driver.committed(at: cluster.now)
    try cluster.settle()
    #expect(try cluster.members[1].node.view.count() == Self.count)
  }

  @Test func aStageKeepsUpWithATipThatGrowsOrIsReplaced() throws {
    let cluster = try MemoryCluster(seed: 1, of: nil, count: 2)
    let directory = TemporaryDirectory()
    let key = try #require(cluster.add(Corestore(directory: directory.path)).node.localKey)
    for other in 0..<2 { cluster.connect(2, other) }
    try cluster.append(.addWriter(key.bytes), at: 0)
    try cluster.settle()
    try cluster.split()
    let stage = try RegistryNode(
      Corestore(directory: directory.path), bootstrap: nil, founding: nil, programs: nil, applier: .stage)
    for round in 0..<12 {
      // The stage's own appends show that its graph is complete.
      let writer = round % 3 == 2 ? stage : cluster.members[2].node
      try writer.base.append(
        RegistryOperation.putEntry(Entry(name: "\(round)", driveKey: Fixed32(), type: "text")).encoded())
      cluster.members[2].driver.follow(at: cluster.now)
      try cluster.members[0].put("other-\(round)")
      cluster.members[0].driver.committed(at: cluster.now)
      if round == 6 { cluster.connect(2, 0) }
      if round == 7 { try cluster.split() }
      try cluster.run(15)
      try stage.base.refresh()
      let (seen, real) = (try stage.base.status(), try cluster.members[2].node.base.status())
      #expect(seen.tipLength == real.tipLength && Set(seen.heads) == Set(real.heads) && seen.views == real.views)
    }
    cluster.connectAll()
    try cluster.settle()
  }
}
