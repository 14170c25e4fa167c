import Autobase
import Basics
package import ByteCoding
import Corestore
package import Definitions
import Hyperbee
import Hypercore
import IndexEncoder
package import NodeCore
import Registry

/// For each branch, the version that a promotion or rollback last displaced. Servers may still be loading it, so
/// retention rules spare it for a day.
///
/// A commit moves a branch to an unfinished version, and a promotion or rollback to a finished one. The view keeps no
/// record of that, so each node reads it from the view's blocks, and stores what it has found. A node that could not
/// read some blocks leaves the versions of that time to the other members for a day.
package struct DisplacedVersions {
  private static let key = "hypertools/displaced"
  private static let milliseconds = TimeScale.scaled(UInt64(24 * 3_600_000))
  /// How far back a node reads at first, so that one that has just joined spares the same versions as the others.
  private static let lookBackCount: UInt64 = 100_000
  private static let (blocksPerStep, blocksPerSave) = (512, UInt64(4_096))

  /// By the key of the branch's note.
  private var byBranch: [[UInt8]: VersionID] = [:]
  /// The time of the newest version when the node last skipped blocks; 0 if that is more than a day ago.
  private var skippedTime: UInt64 = 0
  /// Whether blocks were skipped since the last step.
  private var hasSkipped = false
  /// The length of the view up to which changes have been read.
  private(set) var length: UInt64 = 0
  /// Counts forced replacements of the indexers, which can undo signed changes; nil before the first read.
  private var replacementCount: UInt64?
  private var saved: (byBranch: [[UInt8]: VersionID], length: UInt64) = ([:], 0)
  private(set) var nextDeadline: UInt64?

  package var ids: Set<VersionID> { Set(byBranch.values) }

  /// Whether the node cannot know if a version was displaced.
  func mayInclude(_ version: ModelVersion) -> Bool { skippedTime > 0 && version.time <= skippedTime }

  /// What the node of a store has found so far.
  init(storedAt node: RegistryNode) throws {
    do { if let stored: Self = try node.kept(Self.key) { self = stored } } catch is DecodingError {}
  }

  /// The same, and what the node will find in the rest of its view.
  package init(of node: RegistryNode) throws {
    try self.init(storedAt: node)
    guard case let bee = node.records.bee, try !VersionTable(bee).isEmpty() else { return }
    try read(bee, upTo: bee.log.length, node.base.view(RegistryView.name).cut, of: node, count: .max)
  }

  /// Reads some more changes of the signed view, and forgets the versions whose day is over.
  ///
  /// - Parameter age: for how long no branch or tag has left a version, or without one, for how long the node has seen
  ///   all changes; nil if that is not known yet.
  /// - Returns: the versions that are no longer spared.
  mutating func step(
    _ models: SignedModels, of node: RegistryNode, at now: UInt64, age: (VersionID?) -> UInt64?
  ) throws -> Set<VersionID> {
    nextDeadline = nil
    guard let bee = models.notes?.bee, case let (before, end) = (ids, models.catalog.cursor.length) else { return [] }
    let oldTime = skippedTime
    do {
      try bee.log.reading { try read(bee, upTo: end, models.cut, of: node, count: Self.blocksPerStep) }
      if length < end { nextDeadline = now }
    } catch is LogError {
      // After a fast-forward, the missing blocks of the view arrive without being requested here.
      nextDeadline = now + 1_000
    }
    // The first version of a registry has displaced nothing.
    if exchange(&hasSkipped, with: false), models.catalog.items.count > 1 {
      skippedTime = models.catalog.items.values.map(\.version.time).max() ?? 0
    }
    for (branch, id) in byBranch {
      let rest = models.catalog.byID[id] == nil ? 0 : Self.milliseconds - min(Self.milliseconds, age(id) ?? 0)
      if rest == 0 { byBranch[branch] = nil } else { nextDeadline = min(nextDeadline ?? .max, now + rest) }
    }
    var released = before
    if skippedTime > 0, case let rest = Self.milliseconds - min(Self.milliseconds, age(nil) ?? 0) {
      if rest > 0 {
        nextDeadline = min(nextDeadline ?? .max, now + rest)
      } else {
        (skippedTime, released) = (0, Set(models.catalog.byID.keys))
      }
    }
    // After a save is lost, the same blocks are read again.
    if saved.byBranch != byBranch || skippedTime != oldTime || length >= saved.length + Self.blocksPerSave {
      save(to: node)
    }
    return released.subtracting(ids)
  }

  mutating func save(to node: RegistryNode) {
    saved = (byBranch, length)
    try? node.store.write(durability: .relaxed) { try node.keep(self, as: Self.key) }
  }

  private mutating func read(_ bee: Hyperbee, upTo end: UInt64, _ cut: Cut, of node: RegistryNode, count: Int) throws {
    let old = max(length, 1)
    if case let present = node.base.info.encryptionLength, exchange(&replacementCount, with: present) != present {
      length = end - min(end, Self.lookBackCount)
    }
    length = max(length, min(max(cut.start, 1), end))
    if length > old { hasSkipped = true }
    for sequence in (min(length, end)..<end).prefix(count) {
      let entry = try bee.get(sequence: sequence)
      if entry.key.starts(with: VersionTable.range.gt ?? []),
        case (let name, .ref(let branch))? = VersionTable.subject(of: entry.key),
        let target = entry.value.flatMap({ VersionID($0.dropLast()) })
      {
        // A compaction gives up the states up to its own last change, which the node may not have read by then.
        if cut.lacks(stateAt: sequence) {
          hasSkipped = true
        } else if case let before = VersionTable(bee.at(sequence)), let old = try before.ref(name, branch)?.id,
          old != target, try before.standing(name, target)?.isFinished == true
        {
          byBranch[entry.key] = old
        }
      }
      length = sequence + 1
    }
  }
}

extension DisplacedVersions: CompactCodable {
  package func encode(into writer: inout Writer) {
    for number in [length, replacementCount ?? 0, skippedTime, UInt64(byBranch.count)] { writer.uint(number) }
    for (branch, id) in byBranch.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      writer.buffer(branch)
      writer.value(id)
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    length = try reader.uint()
    replacementCount = try reader.uint()
    skippedTime = try reader.uint()
    for _ in 0..<(try reader.count()) {
      let branch = try reader.buffer()
      byBranch[branch] = try reader.value(VersionID.self)
    }
    saved = (byBranch, length)
  }
}
