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

/// Finds the ``Displacements`` in the view, and forgets each version a day after a branch or tag last left it.
///
/// A commit moves a branch to an unfinished child of the branch's version. Any other move is a release, such as a
/// promotion, a rollback, or the replacement by an empty branch. The view keeps no record of the kind of a move, so
/// each node reads that from the view's blocks, and stores what it has found. A node that could not
/// read some blocks leaves the versions of that time to the other members for a day.
package struct DisplacedVersions {
  private static let key = "hypertools/displaced"
  private static let milliseconds = TimeScale.scaled(UInt64(24 * 3_600_000))
  /// How far back a node reads at first, so that one that has just joined spares the same versions as the others.
  private static let lookBackCount: UInt64 = 100_000
  private static let (blocksPerStep, blocksPerSave) = (512, UInt64(4_096))

  private var displacements = Displacements()
  /// The time of the newest version when the node last skipped blocks; 0 if that is more than a day ago.
  private var skippedTime: UInt64 = 0
  /// Whether blocks were skipped since the last step.
  private var hasSkipped = false
  /// The length of the view up to which changes have been read.
  private(set) var length: UInt64 = 0
  /// Counts forced replacements of the indexers, which can undo signed changes; nil before the first read.
  private var replacementCount: UInt64?
  private var saved = (displacements: Displacements(), skippedTime: UInt64(0), length: UInt64(0))
  /// The earliest time to check the ages again. With many versions, that takes too long for every tick.
  private var nextCheckTime: UInt64 = 0
  private(set) var nextDeadline: UInt64?

  package var ids: Set<VersionID> { displacements.ids }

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
    try read(bee, upTo: bee.log.length, node.base.view(RegistryView.name).cut, of: node, count: .max) { name, id in
      try VersionTable(bee).outline(of: id, name)
    }
  }

  /// Reads some more changes of the signed view, and forgets the versions whose day is over.
  ///
  /// - Parameter age: for how long no branch or tag has left a version, or without one, for how long the node has seen
  ///   all changes; nil if that is not known yet.
  /// - Returns: the versions whose day is over.
  mutating func step(
    _ models: SignedModels, of node: RegistryNode, at now: UInt64, age: (VersionID?) -> UInt64?
  ) throws -> Set<VersionID> {
    nextDeadline = nil
    guard let bee = models.notes?.bee, case let end = models.catalog.cursor.length else { return [] }
    do {
      try bee.log.reading {
        try read(bee, upTo: end, models.cut, of: node, count: Self.blocksPerStep) { _, id in
          models.catalog.byID[id]?.first?.outline
        }
      }
      if length < end { nextDeadline = now }
    } catch is LogError {
      // After a fast-forward, the missing blocks of the view arrive without being requested here.
      nextDeadline = now + 1_000
    }
    // The first version of a registry has displaced nothing.
    if exchange(&hasSkipped, with: false), models.catalog.items.count > 1 {
      skippedTime = models.catalog.items.values.map(\.version.time).max() ?? 0
    }
    guard now >= nextCheckTime else {
      wake(at: nextCheckTime)
      return []
    }
    nextCheckTime = now + UInt64(displacements.count) / 20
    let released = expire(in: models.catalog, at: now, age: age)
    // After a save is lost, the same blocks are read again.
    let hasChanged = saved.displacements != displacements || saved.skippedTime != skippedTime
    if hasChanged || length >= saved.length + Self.blocksPerSave { save(to: node) }
    return released
  }

  /// - Returns: the versions whose day is over.
  private mutating func expire(
    in catalog: VersionCatalog, at now: UInt64, age: (VersionID?) -> UInt64?
  ) -> Set<VersionID> {
    func rest(of id: VersionID?) -> UInt64 { Self.milliseconds - min(Self.milliseconds, age(id) ?? 0) }
    var released: Set<VersionID> = []
    for id in ids {
      let time = catalog.byID[id] == nil ? 0 : rest(of: id)
      if time == 0 { released.insert(id) } else { wake(at: now + time) }
    }
    if !released.isEmpty { displacements.remove(where: released.contains) }
    guard skippedTime > 0, case let time = rest(of: nil) else { return released }
    guard time == 0 else {
      wake(at: now + time)
      return released
    }
    skippedTime = 0
    return Set(catalog.byID.keys)
  }

  private mutating func wake(at time: UInt64) { nextDeadline = min(nextDeadline ?? .max, time) }

  mutating func save(to node: RegistryNode) {
    saved = (displacements, skippedTime, length)
    try? node.store.write(durability: .relaxed) { try node.keep(self, as: Self.key) }
  }

  // MARK: Reading the view

  /// Gives the outline of a model's version; nil if the version is gone.
  private typealias Outlines = (_ name: String, VersionID) throws -> VersionOutline?

  private mutating func read(
    _ bee: Hyperbee, upTo end: UInt64, _ cut: Cut, of node: RegistryNode, count: Int, outline: Outlines
  ) throws {
    let old = max(length, 1)
    if case let present = node.base.info.encryptionLength, exchange(&replacementCount, with: present) != present {
      length = end - min(end, Self.lookBackCount)
    }
    length = max(length, min(max(cut.start, 1), end))
    if length > old { hasSkipped = true }
    for sequence in (min(length, end)..<end).prefix(count) {
      try read(block: sequence, of: bee, cut, outline: outline)
      length = sequence + 1
    }
  }

  private mutating func read(block sequence: UInt64, of bee: Hyperbee, _ cut: Cut, outline: Outlines) throws {
    guard let change = try RefChange(block: sequence, of: bee) else { return }
    // A compaction gives up the states up to its own last change, which the node may not have read by then.
    guard !cut.lacks(stateAt: sequence) else { return hasSkipped = true }
    let before = VersionTable(bee.at(sequence))
    guard let old = try before.ref(change.model, change.ref)?.id, old != change.target else { return }
    guard let target = change.target else {
      // A renaming writes each note under the new name, and deletes the old note in the next block.
      let last = try sequence > max(cut.start, 1) ? RefChange(block: sequence - 1, of: bee) : nil
      if let last, last.target == old, last.ref.isExactly(change.ref), last.key != change.key {
        return displacements.noteRenaming(of: change.key, to: last.key)
      }
      return displacements.noteRelease(leaving: old)
    }
    guard try before.standing(change.model, target)?.isFinished != true,
      case let new = try outline(change.model, target) ?? before.outline(of: target, change.model), new.parent == old
    else {
      return displacements.noteRelease(leaving: old)
    }
    let isFurtherPart = try outline(change.model, old).map(new.continues)
    displacements.noteCommit(to: change.key, leaving: old, isFurtherPart: isFurtherPart == true)
  }
}

/// A block of the view that writes or deletes the note of a branch or tag.
private struct RefChange {
  let key: [UInt8]
  let model: String
  let ref: String
  /// Nil for a deletion.
  let target: VersionID?

  init?(block sequence: UInt64, of bee: Hyperbee) throws {
    let entry = try bee.get(sequence: sequence)
    guard entry.key.starts(with: VersionTable.range.gt ?? []),
      case (let model, .ref(let ref))? = VersionTable.subject(of: entry.key)
    else { return nil }
    self.key = entry.key
    self.model = model
    self.ref = ref
    self.target = entry.value.flatMap { VersionID($0.dropLast()) }
  }
}

extension DisplacedVersions: CompactCodable {
  package func encode(into writer: inout Writer) {
    for number in [length, replacementCount ?? 0, skippedTime] { writer.uint(number) }
    writer.value(displacements)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    length = try reader.uint()
    replacementCount = try reader.uint()
    skippedTime = try reader.uint()
    displacements = try reader.value()
    saved = (displacements, skippedTime, length)
  }
}
