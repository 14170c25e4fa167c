import Autobase
import RegistryNode
import Testing

/// When writes wait for the node's turn.
@Suite struct TurnTests {
  private let cluster: MemoryCluster

  init() throws {
    cluster = try MemoryCluster(seed: 1, of: nil, count: 3)
    cluster.latencyMilliseconds = 50
  }

  /// - Returns: false if the write would have to wait.
  private func put(at number: Int) throws -> Bool {
    let member = cluster.members[number]
    guard !member.driver.holdsWrites(at: cluster.now) else { return false }
    try member.put("\(number)-\(cluster.now)")
    member.driver.committed(at: cluster.now)
    return true
  }

  @Test func singleWritesNeverWait() throws {
    for round in 0..<9 {
      try #require(try put(at: round % 3))
      try cluster.run(500)
      let status = try cluster.members[round % 3].status()
      #expect(status.signedLength == status.viewLength)
    }
  }

  @Test func turnsOutlastAShortPauseButNotALoneWriter() throws {
    cluster.latencyMilliseconds = 2
    func write(at numbers: [Int], every pause: UInt64, count: Int) throws {
      for _ in 0..<count {
        for number in numbers { _ = try put(at: number) }
        try cluster.run(pause)
      }
    }
    try write(at: [0, 1, 2], every: 1, count: 40)
    try cluster.run(30)
    try #require(try put(at: 1) && cluster.members[1].driver.takesTurns)
    try write(at: [1], every: 30, count: 5)
    #expect(try put(at: 1) && !cluster.members[1].driver.takesTurns)
  }

  @Test func nodeThatLosesItsMajorityWaitsOnlyOnce() throws {
    let end = cluster.now + 1_000
    while try put(at: 1) {
      try #require(cluster.now < end)
      for number in [0, 2] { _ = try put(at: number) }
      try cluster.run(20)
    }
    try cluster.isolate(1)
    try cluster.run(1_000)
    for _ in 0..<20 {
      #expect(try put(at: 1))
      try cluster.run(20)
    }
  }
}
