public import Autobase
public import ByteCoding

/// The entries of a base in the order of its views, oldest first. The causal stream reads them from the newest one
/// back, as far as the caller needs.
///
/// Positions count from the oldest entry. They are known without reading it, since the prefix clock of an entry covers
/// it and all older ones. An entry that was read takes a few dozen bytes, plus four bytes for each input for its clock.
public final class CausalHistory {
  /// An entry at its position.
  public struct Entry: Sendable, Hashable {
    /// The input and the 1-based position in it.
    public var node: Checkout
    public var batch: BatchPosition
    /// The application's bytes, or only the first ones when the rest is not kept; nil in an ack.
    public var value: [UInt8]?
    /// The number of the application's bytes; nil in an ack.
    public var valueLength: Int?
  }

  let base: ClassicAutobase
  /// The newest entry of each input when the history was read.
  let start: CausalClock
  private let roster: Roster
  /// The inputs, in the byte order of their keys.
  public let keys: [Fixed32]
  /// The number of entries, including those that were not read.
  public let count: Int
  /// The position of the oldest entry that was read.
  public private(set) var firstIndex: Int

  private struct Item {
    var column: Int32
    var length: UInt32
    var batch: BatchPosition
    var value: [UInt8]?
    var valueLength: UInt32
  }

  /// The entries that were read, newest first.
  private var items: [Item] = []
  /// For each entry that was read, its clock: a length for each input.
  private var rows: [UInt32] = []
  /// For each input, the indexes in ``items`` of its entries, newest first.
  private var places: [[Int32]]

  /// Reads entries from the newest one back.
  ///
  /// - Parameters:
  ///   - clock: where to begin; at the newest entries of all inputs if nil.
  ///   - keptBytes: the number of bytes of each value to keep.
  ///   - isEnough: called with each entry and its position. When it returns true, reading ends after the current batch.
  /// - Throws: ``ClassicError``, or an error of the storage.
  public init(
    _ base: ClassicAutobase, from clock: CausalClock? = nil, keptBytes: Int = .max,
    isEnough: (_ node: Checkout, _ index: Int) -> Bool = { _, _ in false }
  ) throws {
    self.base = base
    start = try clock ?? base.latest()
    roster = base.roster
    keys = roster.keys
    places = Array(repeating: [], count: keys.count)
    var stream = try base.causalStream(from: start, includesAcks: true)
    var total: Int?
    var isDone = false
    while !isDone || items.last?.batch.isFirst == false, let place = try stream.next() {
      let node = place.node
      if total == nil { total = Int(clamping: place.operations) }
      guard let column = roster.index(of: node.key) else { continue }
      places[column].append(Int32(items.count))
      items.append(
        Item(
          column: Int32(column), length: UInt32(clamping: node.seq + 1), batch: node.batch,
          value: keptBytes == 0 ? nil : node.value.map { Array($0.prefix(keptBytes)) },
          valueLength: node.value.map { UInt32(clamping: $0.count) } ?? .max))
      rows.append(contentsOf: CausalHistory.row(node.clock, roster))
      if isEnough(Checkout(key: node.key, length: node.seq + 1), (total ?? 0) - items.count) { isDone = true }
    }
    count = total ?? 0
    firstIndex = count - items.count
  }

  private func item(_ index: Int) -> Item { items[count - 1 - index] }

  /// The entry at a position that was read.
  public func node(_ index: Int) -> Checkout {
    let item = item(index)
    return Checkout(key: keys[Int(item.column)], length: UInt64(item.length))
  }

  /// The details of an entry that was read.
  public func entry(_ index: Int) -> Entry {
    let item = item(index)
    let length = item.valueLength == .max ? nil : Int(item.valueLength)
    return Entry(node: node(index), batch: item.batch, value: length.map { _ in item.value ?? [] }, valueLength: length)
  }

  /// The position of an entry that was read; nil for others.
  public func position(_ node: Checkout) -> Int? {
    guard let column = roster.index(of: node.key),
      let newest = places[column].first.map({ items[Int($0)].length }),
      node.length <= UInt64(newest)
    else { return nil }
    let offset = UInt64(newest) - node.length
    return offset < UInt64(places[column].count) ? count - 1 - Int(places[column][Int(offset)]) : nil
  }
}

extension CausalHistory {
  /// The newest entries that an entry has seen, without those that another one of them has seen: its heads, and the
  /// previous entry of its own log if no head has seen that. Links to logs that are not inputs are left out.
  public func references(_ index: Int) -> [Checkout] {
    let seen = row(index).enumerated().filter { $1 > 0 }.map { (column: $0, length: $1) }
    var covered = [UInt32](repeating: 0, count: keys.count)
    for entry in seen {
      for (column, length) in row(entry.column, entry.length).enumerated() where length > covered[column] {
        covered[column] = length
      }
    }
    return seen.filter { covered[$0.column] < $0.length }
      .map { Checkout(key: keys[$0.column], length: UInt64($0.length)) }
  }

  /// The clock of an entry that was read, as lengths in the order of the inputs.
  private func row(_ index: Int) -> ArraySlice<UInt32> {
    let start = (count - 1 - index) * keys.count
    return rows[start..<start + keys.count]
  }

  /// The clock of any entry; empty when the entry is missing.
  private func row(_ column: Int, _ length: UInt32) -> ArraySlice<UInt32> {
    let node = Checkout(key: keys[column], length: UInt64(length))
    if let index = position(node) { return row(index) }
    guard let older = try? base.node(node.key, node.length - 1) else { return [] }
    return CausalHistory.row(older.clock, roster)[...]
  }

  private static func row(_ clock: CausalClock, _ roster: Roster) -> [UInt32] {
    if clock.table.sharesKeys(with: roster.emptyTable) { return clock.table.lengths.map { UInt32(clamping: $0) } }
    return roster.keys.map { UInt32(clamping: clock.table[$0]) }
  }
}
