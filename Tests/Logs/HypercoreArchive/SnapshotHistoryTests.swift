import CompactEncoding
import HypercoreArchive
import HypercoreCrypto
import TestSupport
import Testing

/// The rules for keeping and restoring, over made-up lives of a folder.
@Suite struct SnapshotHistoryTests {
  private static let day: UInt64 = 86_400_000

  /// A node and the folder that it backs up to. A view is the list of its tree hashes, one for each length.
  private struct World {
    var generator: SeededGenerator
    var (database, cluster, isRestored) = (Fixed32(), "", false)
    var view: [Fixed32] = []
    var time: UInt64 = 0
    var saved: [(summary: SnapshotSummary, view: [Fixed32])] = []

    init(seed: UInt64) {
      generator = SeededGenerator(seed: seed)
      found()
    }

    mutating func number(below limit: Int) -> Int { Int.random(in: 0..<limit, using: &generator) }

    mutating func found() {
      (database, isRestored, view) = (.random(using: &generator), false, [])
      cluster = "\(database)"
    }

    mutating func write(_ count: Int) { for _ in 0..<count { view.append(.random(using: &generator)) } }

    mutating func backUp(isComplete: Bool = true, hasSecrets: Bool = false) {
      time += day
      var facts = SnapshotFacts()
      (facts.cluster, facts.isRestored) = (cluster, isRestored)
      (facts.signedLength, facts.signedHash, facts.recordCount) = (UInt64(view.count), view.last, UInt64(view.count))
      var summary = SnapshotSummary(database: database, created: time, facts)
      (summary.isComplete, summary.hasSecrets) = (isComplete, hasSecrets)
      _ = summary.follow(saved.map(\.summary))
      saved.append((summary, view))
    }

    /// A night with writes, and now and then a disaster.
    mutating func live() {
      let (event, old) = (number(below: 12), saved.randomElement(using: &generator))
      if event == 0 { found() }
      if event < 3, event > 0, let old, let key = old.summary.database {
        (database, cluster, isRestored, view) = (key, old.summary.facts.cluster, old.summary.facts.isRestored, old.view)
        if event == 1 { (cluster, isRestored) = ("\(time)", true) }
      }
      write(number(below: 3))
      backUp(isComplete: number(below: 5) > 0, hasSecrets: number(below: 3) == 0)
    }

    var histories: SnapshotHistories {
      SnapshotHistories(saved.map(\.summary)) { [saved] position, lengths in
        Dictionary(uniqueKeysWithValues: lengths.map { ($0, saved[position].view[Int($0) - 1]) })
      }
    }
  }

  private func world(_ seed: UInt64) -> World {
    var world = World(seed: seed)
    for _ in 0..<25 { world.live() }
    // The order of a merged folder says nothing.
    world.saved.shuffle(using: &world.generator)
    return world
  }

  @Test func restoreOffersEverySignedChange() {
    for seed in UInt64(0)..<60 {
      let world = world(seed)
      let lines = world.histories.lines()
      #expect(lines.joined().sorted() == Array(world.saved.indices), "seed \(seed)")
      for line in lines {
        let newest = world.saved[line[0]]
        for other in line.map({ world.saved[$0] }) {
          #expect(
            other.summary.database == newest.summary.database && newest.view.starts(with: other.view), "seed \(seed)")
        }
      }
    }
  }

  @Test func thinningLosesNoSignedChangeAndNoLastSecrets() {
    var deletedCount = 0
    for seed in UInt64(0)..<60 {
      let world = world(seed)
      let (histories, rule) = (world.histories, ThinningRule(age: 0, now: .max, keepsCount: false))
      let expired = Set(histories.all.flatMap { rule.expired($0, of: histories.summaries) })
      let kept = world.saved.indices.filter { !expired.contains($0) }.map { world.saved[$0] }
      deletedCount += expired.count
      for gone in expired.map({ world.saved[$0] }) {
        let heirs = kept.filter {
          $0.summary.facts.cluster == gone.summary.facts.cluster && $0.view.starts(with: gone.view)
        }
        #expect(heirs.contains { $0.summary.isComplete || !gone.summary.isComplete }, "seed \(seed)")
        #expect(
          heirs.contains { $0.summary.hasSecrets || !gone.summary.hasSecrets || !gone.summary.isComplete },
          "seed \(seed)")
      }
    }
    #expect(deletedCount > 300)
  }

  @Test func backupThinsOnlyWhatItsStoreContinues() {
    for seed in UInt64(0)..<60 {
      let world = world(seed)
      let (histories, own) = (world.histories, world.saved[0])
      let expected = world.saved.indices.dropFirst().filter {
        world.saved[$0].summary.facts.cluster == own.summary.facts.cluster
          && own.view.starts(with: world.saved[$0].view)
      }
      #expect(histories.ancestors(of: 0).sorted() == expected, "seed \(seed)")
    }
  }

  @Test func withoutHashesTheSnapshotBeforeARollbackStays() {
    var world = World(seed: 1)
    for length in [2, 3, 1, 5] {
      world.view = []
      world.write(length)
      world.backUp()
    }
    let histories = SnapshotHistories(world.saved.map(\.summary)) { _, _ in [:] }
    #expect(ThinningRule.beforeRollbacks(histories.all[0], of: histories.summaries) == [1])
  }

  @Test func restoredClusterContinuesItsOriginalUnlessThatWentOn() {
    var world = World(seed: 1)
    world.write(3)
    world.backUp()
    let original = world.cluster
    (world.cluster, world.isRestored) = ("restored", true)
    world.write(1)
    world.backUp()
    #expect(world.histories.lines() == [[1, 0]])
    (world.cluster, world.isRestored, world.view) = (original, false, world.saved[0].view)
    world.backUp()
    #expect(world.histories.lines() == [[2, 0], [1]])
    // The drill's first snapshot is thinned.
    (world.cluster, world.isRestored, world.view) = ("restored", true, world.saved[1].view)
    world.backUp()
    world.saved.remove(at: 1)
    #expect(world.histories.lines() == [[2], [1, 0]])
  }

  @Test func newDatabaseIsReportedUntilTheOtherGoesOn() {
    var world = World(seed: 1)
    world.write(3)
    world.time = 10 * Self.day
    world.backUp()
    let first = world
    world.found()
    // The new node's clock is behind.
    world.time = 0
    for _ in 0..<2 { world.backUp() }
    var other = first
    other.saved = world.saved
    other.backUp()
    world.saved = other.saved
    world.backUp()
    #expect(world.saved.map { $0.summary.facts.displacedTime != nil } == [false, true, true, false, false])
  }

  @Test func secretsOfAReplicaDoNotDisplaceThoseOfAMember() {
    var world = World(seed: 1)
    for _ in 0..<3 { world.backUp(hasSecrets: true) }
    world.saved[2].summary.facts.isMember = false
    #expect(ThinningRule.protected([0, 1, 2], of: world.histories.summaries) == [1, 2])
  }

  @Test(arguments: [nil, 6, 7] as [UInt64?]) func writesOfANodeThatWasCutOffStayUntilAnotherHasThem(later: UInt64?) {
    var world = World(seed: 1)
    for (index, length) in [5, 7, later].enumerated() {
      world.backUp()
      world.saved[index].summary.node = index < 2 ? Fixed32() : world.database
      world.saved[index].summary.facts.isFresh = index == 2
      world.saved[index].summary.logs[Fixed32()] = length.map { (0, $0) }
    }
    #expect(ThinningRule.protected([0, 1, 2], of: world.histories.summaries) == (later == 7 ? [2] : [1, 2]))
  }

  @Test(arguments: [6, 7] as [UInt64]) func writesOfAnyMemberStayUntilALaterViewHasAppliedThem(later: UInt64) {
    var world = World(seed: 1)
    for (index, length) in [7, later].enumerated() {
      world.backUp()
      world.saved[index].summary.facts.isFresh = index == 1
      world.saved[index].summary.facts.applied[Fixed32()] = length
    }
    // A node can store the blocks of a removed writer, and lack those that it has applied.
    world.saved[1].summary.logs[Fixed32()] = later == 7 ? nil : (0, 7)
    #expect(ThinningRule.protected([0, 1], of: world.histories.summaries) == (later == 7 ? [1] : [0, 1]))
  }

  @Test(arguments: [6, 8] as [UInt64]) func unsentWritesAlsoKeepTheLastIncompleteSnapshot(later: UInt64) {
    var world = World(seed: 1)
    for (index, length) in [7, 8, 8, later].enumerated() {
      world.backUp()
      world.saved[index].summary.isComplete = index == 0 || index == 3
      world.saved[index].summary.facts.isFresh = index == 3
      world.saved[index].summary.facts.applied[Fixed32()] = length
    }
    #expect(ThinningRule.protected([0, 1, 2, 3], of: world.histories.summaries) == (later == 8 ? [3] : [0, 2, 3]))
  }

  @Test(arguments: [0, 1] as [UInt64]) func aLongerLogStaysUnlessItWasTruncated(fork: UInt64) {
    var world = World(seed: 1)
    for (index, head) in ([(0, 8), (0, 10), (fork, 5), (fork, 6)] as [(UInt64, UInt64)]).enumerated() {
      world.backUp()
      world.saved[index].summary.logs[Fixed32()] = head
      world.saved[index].summary.database = nil
    }
    #expect(ThinningRule.protected(Array(0..<4), of: world.histories.summaries) == (fork == 0 ? [1, 3] : [3]))
  }

  @Test func dailyPartsReadEverythingWithinThirtyDays() {
    var generator = SeededGenerator(seed: 1)
    let sizes = Dictionary(
      uniqueKeysWithValues: (0..<500).map { ("\($0)", UInt64.random(in: 0...1 << 30, using: &generator)) })
    var (end, read) = ("", Set<String>())
    for _ in 0..<30 {
      let names = RepositoryCheck.Part(after: end).names(among: sizes)
      #expect(names.count < 40)
      read.formUnion(names)
      end = names.last ?? ""
    }
    #expect(read.count == sizes.count)
  }
}
