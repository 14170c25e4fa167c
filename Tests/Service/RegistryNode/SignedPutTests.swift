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

  @Test func putIsSignedInFewSteps() throws {
    let cluster = MemoryCluster(seed: 20)
    var disks: [CountingDisk] = []
    for number in 1...3 {
      let (storage, disk) = (MemoryStorage(), CountingDisk())
      storage.disk = disk
      disks.append(disk)
      let key = try #require(Fixed32([UInt8](repeating: UInt8(number), count: 32)))
      try cluster.add(Corestore(storage: storage, secrets: MemorySecrets(), primaryKey: key))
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
    for number in 0..<48 {
      let commits = disks.reduce(0) { $0 + $1.commits }
      let waits = disks.reduce(0) { $0 + $1.waits }
      let frames = cluster.frameCount
      try first.put("entry \(number)")
      first.driver.committed(at: cluster.now)
      // No timer runs before the quorum has signed.
      try cluster.run(0)
      #expect(try first.status().signedLength == first.status().viewLength)
      // At first, nodes do not know that their peers get all blocks from the writers.
      if number >= 40 { #expect(cluster.frameCount - frames <= 34) }
      try cluster.run(1_000)
      // The put and four votes each wait for the disk. The other six commits only store blocks of other writers.
      #expect(disks.reduce(0) { $0 + $1.commits } - commits <= 11)
      #expect(disks.reduce(0) { $0 + $1.waits } - waits <= 5)
    }
  }
}
