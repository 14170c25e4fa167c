import Testing

@testable import Replication

@Suite struct RightOfWayTests {
  @Test(arguments: [1, 7, 49, 60, 500] as [UInt64])
  func readersNeverStopADownload(interval: UInt64) {
    var way = RightOfWay()
    let heldCount = (100_000..<120_000 as Range<UInt64>).count { now in
      if now % interval == 0 { way.claim(at: now, for: 50) }
      return now < way.end
    }
    #expect((2_000...10_500).contains(heldCount))
  }
}
