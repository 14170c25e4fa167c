import ArgumentParser
import ByteCoding
import CompactEncoding
import HyperDB
import Hyperbee
import Hypercore
import IndexEncoder
import Registry
import ToolKit

struct DiffCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "diff", abstract: "Print the records that differ between two states of the database.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("collection"), help: ArgumentHelp("Only records of this collection.", valueName: "name"))
  var collection: String?

  @Flag(name: .customLong("undo"), help: "Print the requests for `rpc-call --batch write` that undo the differences.")
  var undoes = false

  @Option(
    name: .customLong("load"),
    help: ArgumentHelp(
      "With --undo: undo only the writes of this bulk load. Give the name that rpc-call "
        + "printed for the load, and leave out the arguments <before> and <after>.",
      valueName: "name"),
    transform: { text in
      guard let load = LoadReference(text) else {
        throw ValidationError("expected the name of a load, as rpc-call printed it")
      }
      return load
    })
  var load: LoadReference?

  @Flag(name: .customLong("force"), help: "With --undo: also undo records that were changed and set back since.")
  var isForced = false

  @Argument(help: "The earlier length of the view: a number, or the word signed.")
  var before: LengthArgument?

  @Argument(help: "The later length of the view (default: the current length).")
  var after: LengthArgument?

  func validate() throws {
    if isForced, !undoes { throw ValidationError("--force needs --undo") }
    if load == nil, before == nil { throw ValidationError("missing expected argument '<before>'") }
    if load != nil, before != nil || !undoes {
      throw ValidationError("--load requires --undo, and cannot be combined with the arguments <before> and <after>")
    }
  }

  func run() throws {
    if let load {
      return try LoadUndo(load: load, opened: OpenView(location, view), location: location, isForced: isForced)
        .run(collection: collection)
    }
    let opened = try OpenView(location, view, isPast: before?.isNumber == true && after?.isNumber == true)
    // The second state stays the newest one, since the first may lie beyond the signed length.
    if after == nil { try opened.chooseState(nil, location, nil) }
    let state = try opened.current()
    let specification: Specification
    do { specification = try opened.read { try opened.specification(of: state) } } catch let unknown as UnknownSchema {
      guard collection == nil, !undoes else { throw unknown }
      unknown.warn()
      let (left, right) = try (state.length(before, nil), state.length(after, nil))
      if try RawWriter(opened, options).writeDifferences(of: state, from: left, to: right) { throw NegativeAnswer() }
      return
    }
    let entry = try collection.map { try specification.collection(named: $0) }
    let left = try opened.read { try state.length(before, specification) }
    let right = try opened.read { try state.length(after, specification) }
    let dropped = try opened.read { try Self.dropped(named: entry, after: min(left, right), specification, state) }
    if let name = dropped.first?.name.prefix(while: { $0 != "~" }) {
      guard !undoes else { throw UndoWriter.refusal(ofDropped: dropped[0], at: min(left, right), isOnly: entry != nil) }
      Messages.warning(
        "the collection \(name) was dropped; the records that it had are shown under the name \(dropped[0].name)")
    }
    let names = entry.map { [$0.name] + dropped.map(\.fullName) }
    var differences = try opened.read {
      try state.database(specification, at: state.length).differences(from: left, to: right)
    }
    func forEachDifference(_ body: (DifferenceIterator.Difference) throws -> Void) throws {
      try opened.forEach({ try differences.next() }) {
        if names?.containsExactly($0.collection) != false { try body($0) }
      }
    }
    if undoes {
      var writer = try UndoWriter(opened, state, specification, before: left)
      let restored = try isForced ? [] : Self.restoredRecords(since: right, opened, state, specification)
      var skippedCount = 0
      try forEachDifference {
        let key = Self.key($0.collection, $0.left ?? $0.right, specification)
        if key.map(restored.contains) == true { skippedCount += 1 } else { try writer.write($0) }
      }
      try writer.finish()
      if skippedCount > 0 { Messages.warning(UndoWriter.skipping(counted(skippedCount, "record"))) }
      return try tellWriters(
        of: min(left, right)..<max(left, right), names, except: restored, opened, state, specification)
    }
    let writer = ChangeWriter(specification, options)
    var differs = false
    try forEachDifference { difference in
      differs = true
      try writer.write(difference)
    }
    try writer.flush()
    if differs { throw NegativeAnswer() }
  }

  /// The records that were changed after a length, and have the value of that length again. The conditions of an undo protect
  /// only the others.
  private static func restoredRecords(
    since length: UInt64, _ opened: OpenView, _ state: ViewState, _ specification: Specification
  ) throws -> Set<[UInt8]> {
    let (old, database) = (state.database(specification, at: length), state.database(specification, at: state.length))
    var changes = try opened.read { try state.changes(in: database, Bounds(gte: Int64(length)), withVersions: false) }
    var keys: Set<[UInt8]> = []
    try opened.forEach({ try changes.next() }) { change in
      guard let key = key(change.collection, change.value, specification), !keys.contains(key) else { return }
      // A new index or a compaction puts records again as they are.
      let isRepeat =
        try change.kind == .insert && opened.read { try old.get(change.collection, change.value) } == change.value
      if !isRepeat { keys.insert(key) }
    }
    guard !keys.isEmpty else { return [] }
    var differences = try opened.read { try database.differences(from: length, to: state.length) }
    try opened.forEach({ try differences.next() }) {
      if let key = key($0.collection, $0.left ?? $0.right, specification) { keys.remove(key) }
    }
    return keys
  }

  private static func key(_ collection: String, _ record: Value?, _ specification: Specification) -> [UInt8]? {
    guard let record, let collection = (specification.definition ?? .registry).collection(collection) else {
      return nil
    }
    return try? Change(.delete, collection, record).target()
  }

  /// The collections that were dropped after a length, and had the name of an entry, if there is one.
  private static func dropped(
    named entry: SpecificationEntry?, after length: UInt64, _ specification: Specification, _ state: ViewState
  ) throws -> [RecordCollection] {
    try (specification.definition?.droppedCollections ?? []).filter { collection in
      try entry.map { collection.fullName.hasPrefix($0.name + "~") } != false
        && DatabaseView.lastLength(of: collection, in: Hyperbee(state.log)).map { $0 >= length } == true
    }
  }

  /// Says whose changes lie between two lengths. They may be those of any caller, and lengths shift until they are signed.
  private func tellWriters(
    of blocks: Range<UInt64>, _ collections: [String]?, except skipped: Set<[UInt8]>, _ opened: OpenView,
    _ state: ViewState,
    _ specification: Specification
  ) throws {
    state.warnOfCut(from: blocks.lowerBound)
    var changes = try opened.read {
      try state.changes(
        in: state.database(specification, at: state.length),
        Bounds(gte: Int64(blocks.lowerBound), lt: Int64(blocks.upperBound)), withVersions: false)
    }
    var counts: [String: Int] = [:]
    try opened.forEach({ try changes.next().map { try AuthoredChange($0, in: state) } }) { authored in
      let change = authored.change
      guard collections?.containsExactly(change.collection) != false,
        skipped.isEmpty || Self.key(change.collection, change.value, specification).map(skipped.contains) != true
      else { return }
      counts[authored.distinctName ?? authored.writer.map(options.text) ?? "an unknown node", default: 0] += 1
    }
    let parts = counts.sorted { $0.key < $1.key }.map { "\(counted($0.value, "change")) by \(SafeText.line($0.key))" }
    if !parts.isEmpty { Messages.note("the printed requests undo \(parts.joined(separator: ", "))") }
  }
}
