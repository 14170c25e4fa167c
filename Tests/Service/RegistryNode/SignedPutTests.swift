import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import Testing

/// The cost of a put until the quorum of three nodes has signed it. Clock, network and disks are simulated, so the
/// counts are exact.
@Suite struct SignedPutTests {
  /// A disk that loses what was not waited for, and counts.
  private final class CountingDisk: MemoryStorageDisk {
    private(set) var commits = 0
    private(set) var waits = 0
    private(set) var isDurable = true

    func willCommit(_ commit: MemoryStorage.Commit) {
      commits += 1
      isDurable = commit.durability == .full
      if isDurable { waits += 1 }
    }

    func makeDurable() {
      waits += 1
      isDurable = true
    }
  }

  private let cluster = MemoryCluster(seed: 20)

  /// Makes a registry of so many indexers, and lets it come to rest.
  private func start(_ count: Int, isLastPlain: Bool = false) throws -> [CountingDisk] {
    let disks = try (1...count).map { number in
      let (storage, disk) = (MemoryStorage(), CountingDisk())
      storage.disk = disk
      let key = try #require(Fixed32([UInt8](repeating: UInt8(number), count: 32)))
      try cluster.add(
        Corestore(storage: storage, secrets: MemorySecrets(), primaryKey: key), cards: !isLastPlain || number < count)
      return disk
    }
    cluster.connectAll()
    let first = cluster.members[0]
    for member in cluster.members.dropFirst() {
      let writer = WriterKey(try #require(member.node.localKey))
      try first.node.base.append(RegistryOperation.addWriter(writer).encoded())
      first.driver.committed(at: cluster.now)
      #expect(try cluster.run { member.node.base.isIndexer })
    }
    try cluster.run(60_000)
    return disks
  }

  /// No timer runs before the quorum has signed.
  private func putUntilSigned(_ name: String) throws {
    try cluster.members[0].put(name)
    cluster.members[0].driver.committed(at: cluster.now)
    cluster.members[0].driver.requestVotes(at: cluster.now)
    try cluster.run(0)
    for member in cluster.members { #expect(try member.status().signedLength == member.status().viewLength) }
  }

  /// Whether the logs alone have the signatures of a quorum.
  private func areSignaturesLogged() throws -> Bool {
    try cluster.members.allSatisfy { try RegistryNode($0.node.store).base.status().wait == .nothing }
  }

  @Test(arguments: [3, 5]) func putIsSignedInFewSteps(count: Int) throws {
    let disks = try start(count)
    for number in 0..<48 {
      let (commits, waits) = (disks.reduce(0) { $0 + $1.commits }, disks.reduce(0) { $0 + $1.waits })
      let frames = cluster.frameCount
      try putUntilSigned("entry \(number)")
      // At first, nodes do not know that their peers get all blocks from the writers.
      if number >= 40, count == 3 { #expect(cluster.frameCount - frames <= 24) }
      // Only the put and the votes that make it final wait for the disk. The next put takes the signatures along.
      #expect(disks.reduce(0) { $0 + $1.waits } - waits <= count)
      if count == 3 { #expect(disks.reduce(0) { $0 + $1.commits } - commits <= 8) }
      try cluster.run(5)
    }
    #expect(try !areSignaturesLogged())
    try cluster.run(100)
    #expect(try areSignaturesLogged())
  }

  @Test func lonePutIsCheapAlsoWithItsLateSignatures() throws {
    let disks = try start(3)
    for number in 0..<48 {
      let (commits, waits) = (disks.reduce(0) { $0 + $1.commits }, disks.reduce(0) { $0 + $1.waits })
      try putUntilSigned("entry \(number)")
      try cluster.run(1_000)
      #expect(disks.reduce(0) { $0 + $1.commits } - commits <= 11)
      #expect(disks.reduce(0) { $0 + $1.waits } - waits <= 5)
    }
  }

  @Test func nodesOfOtherProgramsGetTheSignaturesAtOnce() throws {
    _ = try start(3, isLastPlain: true)
    try cluster.members[0].put("entry")
    cluster.members[0].driver.committed(at: cluster.now)
    try cluster.run(0)
    #expect(try cluster.members[2].status().signedLength == cluster.members[0].status().viewLength)
  }

  @Test func signaturesReachTheLogsAfterAllNodesHaveStopped() throws {
    _ = try start(3)
    try putUntilSigned("entry")
    #expect(try !areSignaturesLogged())
    for number in 0..<3 {
      let store = cluster.members[number].node.store
      try cluster.stop(number)
      try cluster.restart(number, store)
    }
    try cluster.run(3_000)
    #expect(try areSignaturesLogged())
  }
}
