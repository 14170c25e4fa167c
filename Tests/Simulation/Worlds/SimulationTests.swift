import SimulationKit
import Testing

#if canImport(Glibc)
import Glibc
#endif

/// Runs simulated clusters with all faults, each from a seed. To repeat a failure, use `scripts/simulate`.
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

  @Test(arguments: 1...5 as ClosedRange<UInt64>)
  func clustersSurviveAllFaults(seed: UInt64) { run(WorldSettings(seed: seed, minutes: 1)) }

  @Test(arguments: [401, 402] as [UInt64]) func abandonedCallsUndoNothing(seed: UInt64) {
    run(WorldSettings(seed: seed, minutes: 0.6, faults: .pause))
  }

  @Test(arguments: [1, 2, 5])
  func clustersOfAnySizeAgree(nodeCount: Int) {
    run(WorldSettings(seed: 100 + UInt64(nodeCount), nodeCount: nodeCount, minutes: 0.3))
  }

  @Test(arguments: [1, 10, 100])
  func clustersAssembleThemselvesOverFaultyDatagrams(dhtNodeCount: Int) {
    run(WorldSettings(seed: 300 + UInt64(dhtNodeCount), minutes: 1, dhtNodeCount: dhtNodeCount))
  }

  /// One world for each kind of trouble. In the last, the programs are mended before a node has seen that they differ.
  @Test(arguments: [16, 17, 18, 451_003] as [UInt64]) func signingAdvancesDuringTheLoad(seed: UInt64) {
    #expect(throws: Never.self, "scripts/simulate --steady --seed \(seed) --minutes 0.08") {
      try SteadyWorld(seed: seed, minutes: 0.08).run()
    }
  }

  @Test(arguments: [63, 72] as [UInt64]) func twoSignBesideOneThatTakesNoTurns(seed: UInt64) {
    #expect(throws: Never.self, "scripts/simulate --steady --seed \(seed) --minutes 0.08") {
      try SteadyWorld(seed: seed, minutes: 0.08).run()
    }
  }

  /// An indexer that moves to the majority's state again and again must keep its turns, or the others wait for it.
  @Test func anOddIndexerKeepsItsTurns() {
    #expect(throws: Never.self, "scripts/simulate --steady --seed 461050 --minutes 0.1") {
      try SteadyWorld(seed: 461_050, minutes: 0.1).run()
    }
  }

  /// Equal settings give the same events.
  @Test(arguments: [0, 10]) func runsAreReproducible(dhtNodeCount: Int) throws {
    let settings = WorldSettings(seed: 7, minutes: 0.3, dhtNodeCount: dhtNodeCount)
    #expect(try World(settings).run() == World(settings).run())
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
