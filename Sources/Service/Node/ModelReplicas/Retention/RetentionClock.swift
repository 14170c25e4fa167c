import Autobase
import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import IndexEncoder
import NodeCore
import Registry

/// Measures how long ago the node saw a deletion signed, and a branch or tag leave a version (docs/internals/adr/0044).
///
/// An age is the node's uptime since the event, or the elapsed time that the members' clocks agree on, if that is more.
/// Events that the node has not seen count from when it began to measure. So an age can be too low, but no single wrong
/// clock makes it too high.
struct RetentionClock {
  fileprivate typealias Moment = RetentionMoment

  fileprivate struct Position {
    /// The length of the signed view up to which changes have been read.
    var length: UInt64
    /// Counts forced replacements of the indexers. They can undo signed changes, so each restarts all ages.
    let replacementCount: UInt64
    var running: UInt64
    var start: Moment
  }

  /// The moments from which ages count, by version id or by place in the trash. The empty key has the last change of a
  /// branch or tag whose former version is unknown.
  fileprivate struct Table { var moments: [[UInt8]: Moment] = [:] }

  private var position: Position?
  private var table = Table()
  private var (hasNewMoments, areAllAgreed) = (false, false)
  private var lastTime: UInt64 = 0
  private var saved: (time: UInt64, length: UInt64) = (0, 0)
  private(set) var nextDeadline: UInt64?

  private static let keys = (position: "hypertools/ages-position", table: "hypertools/ages")
  private static let blocksPerStep = 512

  var length: UInt64 { position?.length ?? 0 }

  func age(of key: [UInt8], _ clocks: MemberClocks, at now: UInt64) -> UInt64 {
    guard let position, case let moment = table.moments[key] ?? position.start else { return 0 }
    return moment.age(clocks, running: position.running + now - min(now, lastTime))
  }

  /// Makes the next step save.
  mutating func saveSoon() { saved = (0, .max) }

  /// Reads some more changes of the signed view.
  mutating func step(_ models: SignedModels, of node: RegistryNode, _ clocks: MemberClocks, at now: UInt64) throws {
    nextDeadline = nil
    guard let bee = models.notes?.bee, case let catalog = models.catalog, !catalog.items.isEmpty else { return }
    if position == nil {
      do {
        (position, table) = try (node.kept(Self.keys.position), node.kept(Self.keys.table) ?? Table())
      } catch is DecodingError {}
      lastTime = now
    }
    let running = (position?.running ?? 0) + now - min(now, exchange(&lastTime, with: now))
    position?.running = running
    let (end, moment) = (catalog.cursor.length, Moment(running: running, time: clocks.own))
    let replacementCount = node.base.info.encryptionLength
    do {
      if try position?.replacementCount != replacementCount
        || !bee.log.reading({ try read(bee, catalog, models.cut, moment) })
      {
        position = Position(length: end, replacementCount: replacementCount, running: running, start: moment)
        (table, hasNewMoments, areAllAgreed) = (Table(), true, false)
      }
      if length < end { nextDeadline = now }
    } catch is LogError {
      // After a fast-forward, the missing blocks of the view arrive without being requested here.
      nextDeadline = now + 1_000
    }
    if !areAllAgreed, clocks.agreed != nil {
      position?.start.agree(clocks, running: running)
      for key in table.moments.filter({ !$0.value.isAgreed }).keys {
        table.moments[key]?.agree(clocks, running: running)
      }
      (hasNewMoments, areAllAgreed) = (true, true)
    }
    save(to: node, catalog, at: now)
  }

  /// Reads each block, since a branch may have come and gone while the node was down.
  ///
  /// - Returns: false if a compaction has removed blocks that were not read yet.
  private mutating func read(_ bee: Hyperbee, _ catalog: VersionCatalog, _ cut: Cut, _ moment: Moment) throws -> Bool {
    guard length >= cut.start, case let end = catalog.cursor.length else { return false }
    for sequence in (min(length, end)..<end).prefix(Self.blocksPerStep) {
      let entry = try bee.get(sequence: sequence)
      func before() throws -> [UInt8]? { try bee.at(sequence).get(entry.key)?.value }
      var keys: [[UInt8]] = []
      switch entry.key.starts(with: VersionTable.range.gt ?? []) ? VersionTable.subject(of: entry.key) : nil {
      case (let name, .ref)? where cut.lacks(stateAt: sequence):
        keys = catalog.items.keys.filter { $0.name == ExactText(name) }.map(\.id.bytes) + [[]]
      case (_, .ref)?: keys = try before().map { [Array($0.dropLast())] } ?? []
      case (let place, .deletion)?:
        if try cut.lacks(stateAt: sequence) || before() != entry.value { keys = [Array(place.utf8)] }
      default: break
      }
      for key in keys { (table.moments[key], hasNewMoments, areAllAgreed) = (moment, true, false) }
      position?.length = sequence + 1
    }
    return true
  }

  /// Saves the state when due. A save lost to a crash or a store error only makes ages lower, which is safe.
  private mutating func save(to node: RegistryNode, _ catalog: VersionCatalog, at now: UInt64) {
    var due: UInt64 {
      saved.time + (hasNewMoments || saved.length != length ? 500 : catalog.trash.isEmpty ? 600_000 : 60_000)
    }
    defer { nextDeadline = min(nextDeadline ?? .max, due) }
    guard now >= due, let position else { return }
    if hasNewMoments {
      table.moments = table.moments.filter { key, _ in
        VersionID(key).map { catalog.byID[$0] != nil }
          ?? (key.isEmpty || catalog.trash[String(decoding: key, as: UTF8.self)] != nil)
      }
    }
    saved.time = now
    do {
      try node.store.write(durability: .relaxed) {
        try node.keep(position, as: Self.keys.position)
        if hasNewMoments { try node.keep(table, as: Self.keys.table) }
      }
      (saved.length, hasNewMoments) = (length, false)
    } catch { saved.time += 5_000 }
  }
}

extension RetentionClock.Position: CompactCodable {
  func encode(into writer: inout Writer) {
    for number in [length, replacementCount, running] { writer.uint(number) }
    writer.value(start)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    (length, replacementCount, running, start) = try (reader.uint(), reader.uint(), reader.uint(), reader.value())
  }
}

extension RetentionClock.Table: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.uint(UInt64(moments.count))
    for (key, moment) in moments.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      writer.buffer(key)
      writer.value(moment)
    }
  }

  init(from reader: inout Reader) throws(DecodingError) {
    for _ in 0..<(try reader.count()) {
      let key = try reader.buffer()
      moments[key] = try reader.value(RetentionClock.Moment.self)
    }
  }
}
