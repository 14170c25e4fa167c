import SimulationKit
import Testing

#if canImport(Glibc)
import Glibc
#endif

/// Runs one world of each kind with assertions on, which the optimized `scripts/simulate` of `worlds.txt` leaves out.
@Suite struct SimulationTests {
  /// Runs a world to its end. After a violation, the message says how to repeat the run.
  private func run(_ settings: WorldSettings) {
    let world = World(settings)
    do {
      _ = try world.run()
    } catch {
      Issue.record(
        """
        \(error)
        \(world.recentEvents.joined(separator: "\n"))
        Repeat it with: scripts/simulate \(settings.arguments) --trace
        """)
    }
  }

  @Test func clustersSurviveAllFaults() { run(WorldSettings(seed: 1, minutes: 1)) }

  @Test func clustersAssembleThemselvesOverFaultyDatagrams() {
    run(WorldSettings(seed: 310, minutes: 1, dhtNodeCount: 10))
  }

  @Test func aNodeReturnsToPeersThatHaveDroppedTheirHashes() {
    var settings = WorldSettings(seed: 8108, minutes: 0.7, faults: .members)
    settings.dropsHashes = true
    run(settings)
  }

  @Test func anOlderDiskForksItsLogOnlyWithoutTheGuard() throws {
    let settings = WorldSettings(seed: 3, minutes: 0.5, faults: .rollback, syncsEachCommit: true)
    #expect(try World(settings).run().faultCounts.contains { $0.hasPrefix("rollback") })
    let unguarded = World(settings)
    unguarded.noticesReboots = false
    let violation = #expect(throws: (any Error).self) { try unguarded.run() }
    // The checker sees the fork only in two heads of the same length. Otherwise the nodes find it, and freeze the log.
    let text = violation.map { "\($0)" } ?? ""
    #expect(
      text.contains("hold different heads") || text.contains("its own log has two conflicting histories"), "\(text)")
  }

  @Test func signingAdvancesDuringTheLoad() {
    #expect(throws: Never.self, "scripts/simulate --steady --seed 17 --minutes 0.08") {
      try SteadyWorld(seed: 17, minutes: 0.08).run()
    }
  }

  @Test func repairsAndCompactionsLoseNoSumAndDoubleNone() {
    #expect(throws: Never.self, "scripts/simulate --repairs --seed 1") { try RepairWorld(seed: 1).run(roundCount: 4) }
  }

  @Test func theOperatorRunsTheRealPlans() throws {
    // Which world has which event changes with the code, so worlds run until each event has occurred.
    var missing: Set = ["recover-quorum", "rotate", "background"]
    for seed: UInt64 in 1...10 where !missing.isEmpty {
      let counts = try World(WorldSettings(seed: seed, minutes: 1, faults: [.loss, .quorum])).run().faultCounts
      missing.subtract(counts.map { String($0.prefix { $0 != ":" }) })
    }
    #expect(missing.isEmpty)
  }

  @Test func aForeignIndexerFallsSilentOnlyIfVotesCross() throws {
    #expect(throws: Never.self, "scripts/simulate --mixed --seed 1") { try MixedWorld(seed: 1).run() }
    let unguarded = MixedWorld(seed: 1)
    unguarded.world.reservesVotes = false
    let violation = #expect(throws: (any Error).self) { try unguarded.run() }
    #expect(violation.map { "\($0)".contains("puts are signed") } == true)
  }

  // MARK: With HYPERTOOLS_LONG

  @Test(.enabled(if: isLong), arguments: 1000...1060 as ClosedRange<UInt64>)
  func clustersSurviveManySeeds(seed: UInt64) {
    run(WorldSettings(seed: seed, nodeCount: 3 + Int(seed % 3), minutes: 10))
  }

  @Test(.enabled(if: isLong), arguments: Faults.names.map(\.name))
  func clustersSurviveEachFault(name: String) throws {
    let faults = try #require(Faults(list: name))
    run(WorldSettings(seed: 200 + UInt64(faults.rawValue.trailingZeroBitCount), minutes: 10, faults: faults))
  }
}

private let isLong = getenv("HYPERTOOLS_LONG") != nil
