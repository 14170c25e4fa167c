import ArgumentParser
import CompactEncoding
import HyperDB
import IndexEncoder
import Registry
import ToolKit

struct HistoryCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "history", abstract: "Print past changes of records, oldest first.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var versions: VersionChanges
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("range"), parsing: .unconditional,
    help: ArgumentHelp(
      "Only changes in these blocks of the view: a range (3..7, 3.., ..7, -10..) or one block number.",
      valueName: "range"))
  var range = BlockRange.all

  @Option(
    name: .customLong("collection"), help: ArgumentHelp("Only changes of this collection.", valueName: "name"))
  var collection: String?

  @Option(name: .customLong("tail"), help: ArgumentHelp("Only the last n changes.", valueName: "n"))
  var tail: UInt?

  @Argument(help: ArgumentHelp("Only changes of this record, named as in `hdb-view get`.", valueName: "name"))
  var words: [String] = []

  func run() throws {
    var names = words
    let collection = collection ?? (words.count > 1 ? names.removeFirst() : nil)
    let opened = try OpenView(location, view, peers.fetching, version)
    let reading: Reading
    do { reading = try opened.reading(at: version.at) } catch let unknown as UnknownSchema {
      guard collection == nil, names.isEmpty else { throw unknown }
      unknown.warn()
      return try writeRaw(opened)
    }
    let specification = reading.specification
    let entry = try collection.map { try specification.collection(named: $0) }
    var key = try names.isEmpty ? nil : PrimaryKey(names, entry ?? specification.collection(named: nil))
    let (database, blocks) = try opened.read {
      let (length, database) = (reading.length, reading.database)
      let blocks = try selectedBlocks(of: length)
      try key?.settle(in: database)
      return (database, blocks)
    }
    let isBrief = Output.standard().isBrief && !options.json
    let writer = try opened.read { () -> any HistoryWriter in
      guard isBrief else { return ChangeWriter(specification, options) }
      return try ChangeList(specification, options, of: reading.state, in: blocks, isOfOneRecord: key != nil)
    }
    func forEachChange(
      from start: UInt64, reverse: Bool, limit: Int, _ body: (AuthoredChange) throws -> Void
    ) throws {
      var changes = try opened.read {
        try reading.state.changes(
          in: database, Bounds(gte: Int64(start), lt: Int64(blocks.upperBound)), reverse: reverse,
          withVersions: versions.areShown, of: key?.name)
      }
      var left = limit
      func next() throws -> AuthoredChange? {
        while left > 0, let change = try changes.next() {
          if let entry, !change.collection.isExactly(entry.name) { continue }
          if let key, !key.matches(change), ModelChanges.json(of: change) == nil { continue }
          left -= 1
          return try AuthoredChange(change, in: reading.state)
        }
        return nil
      }
      try opened.forEach(next, body)
    }
    var (start, missingCount) = (blocks.lowerBound, tail ?? 0)
    if let tail {
      start = blocks.upperBound
      try forEachChange(from: blocks.lowerBound, reverse: true, limit: Int(clamping: tail)) {
        (start, missingCount) = ($0.change.sequence, missingCount - 1)
      }
    }
    var (left, oldest) = (order.limit ?? .max, blocks.lowerBound)
    try forEachChange(from: start, reverse: order.reverse, limit: left) {
      left -= 1
      if order.reverse, left == 0 { oldest = $0.change.sequence }
      try writer.write($0)
    }
    try writer.flush()
    reading.state.warnOfCut(from: max(oldest, missingCount == 0 ? start : 0))
    if key != nil, reading.state.writers is SystemWriters, isBrief {
      let words = ([collection] + names).compactMap { $0.map { SafeText.word($0) } }.joined(separator: " ")
      Messages.note(
        "\(here: "ab-linearize explain --record \(words)") shows the log entries "
          + "behind these changes, and any writes that were lost")
    }
    opened.end()
  }

  private func selectedBlocks(of length: UInt64) throws -> Range<UInt64> {
    if let blocks = range.resolve(length: length) { return blocks }
    throw ToolError(.negative, "--range is outside the view, which has \(counted(length, "block"))")
  }

  private func writeRaw(_ opened: OpenView) throws {
    let (state, length) = try opened.rawState(at: version.at)
    let blocks = try selectedBlocks(of: length).suffix(Int(clamping: tail ?? .max))
    try RawWriter(opened, options).writeChanges(of: state, in: blocks, reverse: order.reverse, limit: order.limit)
    opened.end()
  }
}

/// A form in which `history` prints changes.
private protocol HistoryWriter {
  func write(_ authored: AuthoredChange) throws
  func flush() throws
}

extension ChangeList: HistoryWriter {}
extension ChangeWriter: HistoryWriter {}

struct PrimaryKey {
  private let entry: SpecificationEntry
  /// The possible meanings of the text, the most likely one first.
  private var queries: [Value]
  private var query: Value { queries[queries.count - 1] }

  /// That of a model.
  var name: String? { query["name"].string }

  init(_ names: [String], _ entry: SpecificationEntry) throws {
    self.entry = entry
    queries = try names.count == 1 ? entry.primaryKeys(names[0]) : [entry.primaryKey(terms: names)]
  }

  /// If there are several meanings, chooses the one for which a record exists.
  mutating func settle(in database: HyperDB) throws {
    guard queries.count > 1, let found = try queries.first(where: { try database.get(entry.name, $0) != nil }) else {
      return
    }
    queries = [found]
  }

  func matches(_ change: ChangeIterator.Change) -> Bool {
    change.collection.isExactly(entry.name)
      && entry.key.allSatisfy { field in
        let path = (field.path ?? "").split(separator: ".").map(String.init)
        return path.reduce(change.value) { $0[$1] } == path.reduce(query) { $0[$1] }
      }
  }
}
