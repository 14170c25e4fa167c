import Hypercore
import Protomux
import Testing

@testable import Replication

/// Downloads over links with a rate and a delay, in simulated time.
@Suite struct PaceTests {
  /// One direction of a connection.
  private final class Way {
    let line: TestLine
    let bytesPerMillisecond: Double
    /// When all that was sent has left.
    var free = 0.0
    var frames: [(due: Double, bytes: [UInt8])] = []

    init(to line: TestLine, megabits: Double) { (self.line, bytesPerMillisecond) = (line, megabits * 125) }

    func advance(to now: UInt64, trip: Double) {
      for frame in line.other?.carrier.mux.takeFrames() ?? [] {
        free = max(free, Double(now)) + Double(frame.count) / bytesPerMillisecond
        frames.append((free + trip / 2, frame))
      }
      while let first = frames.first, first.due <= Double(now) { line.incoming.append(frames.removeFirst().bytes) }
      if !line.incoming.isEmpty { line.receive(line.incoming.count, now: now) }
    }
  }

  private struct Outcome {
    /// The share of the rate of all links that the download has used.
    let use: Double
    /// How long another message would have waited at the first link, on average, in milliseconds.
    let wait: Double
    let sentCount: UInt64
  }

  private func download(
    _ count: Int, ofSize size: Int, megabits: [Double], trip: (_ now: UInt64) -> Double
  ) throws -> Outcome {
    let network = TestNetwork(seed: 1)
    let writers = try megabits.map { _ in try TestNode(testKeyPair(1)) }
    var settings = ReplicationSettings()
    settings.queueMilliseconds = 25
    let reader = try TestNode(nil, key: writers[0].log.key, settings: settings)
    reader.replicator.downloadPolicy = .everything
    var ways: [Way] = []
    for (writer, rate) in zip(writers, megabits) {
      try writer.append(Array(repeating: [UInt8](repeating: 7, count: size), count: count))
      let (near, far) = try network.connect(reader, writer)
      ways += [Way(to: near, megabits: rate), Way(to: far, megabits: rate)]
    }
    var (now, wait) = (UInt64(0), 0.0)
    while reader.log.contiguousLength < count {
      now += 1
      try #require(now < 100_000)
      for node in writers + [reader] where node.replicator.nextDeadline ?? .max <= now {
        node.replicator.expire(at: now)
      }
      for way in ways { way.advance(to: now, trip: trip(now)) }
      wait += max(0, ways[0].free - Double(now))
    }
    return Outcome(
      use: Double(count * size) / (Double(now) * 125 * megabits.reduce(0, +)), wait: wait / Double(now),
      sentCount: writers.reduce(0) { $0 + $1.replicator.traffic.blocksUploaded })
  }

  @Test(arguments: [(10.0, 20.0, 64), (50, 50, 256), (100, 200, 1_024)])
  func aDownloadFillsTheLinkAndNotItsQueue(megabits: Double, trip: Double, count: Int) throws {
    let outcome = try download(count, ofSize: 64 << 10, megabits: [megabits]) { _ in trip }
    #expect(outcome.use > 0.7)
    #expect(outcome.wait < (megabits < 50 ? 250 : 60))
  }

  /// Nothing overtakes a block that has begun to leave, which takes 168 ms here.
  @Test func largeBlocksLeaveOneAfterTheOther() throws {
    let outcome = try download(48, ofSize: 1 << 20, megabits: [50]) { _ in 50 }
    #expect(outcome.use > 0.85)
    #expect(outcome.wait < 140)
  }

  @Test func aLongerWayIsNotTakenForAQueue() throws {
    #expect(try download(1_024, ofSize: 64 << 10, megabits: [50]) { $0 < 500 ? 2 : 200 }.use > 0.75)
  }

  @Test func noBlockComesFromTwoPeers() throws {
    #expect(try download(300, ofSize: 64 << 10, megabits: [4, 10, 50]) { _ in 50 }.sentCount == 300)
  }
}
