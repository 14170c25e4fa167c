import Corestore
import Hyperbee
import Hypercore

/// Estimates how much of one log is history, from a bounded number of its rows.
///
/// A log has two parts. The *run* is its end, in which every block is stored. The Merkle tree gives the size of the run
/// exactly. For the view, the blocks at evenly spread byte offsets tell which share of the run is outdated, so a few large
/// records among many small ones get their due weight.
///
/// The part before the run has what compactions have left: hashes, and blocks that were needed then. Evenly spread windows of
/// rows stand for that part.
struct HistorySample {
  enum Role {
    /// All blocks before this length are history.
    case ordered(UInt64)
    /// A block is history unless the newest tree has its entry.
    case view
    /// All rows are history.
    case former
  }

  private static let windowCount: UInt64 = 48
  private static let windowRowCount = 64
  private static let packingWindowCount = 6
  /// The most and the fewest blocks of a run that are looked up in the tree. Large blocks get fewer lookups.
  private static let lookupCounts: ClosedRange<UInt64> = 16...96
  /// The bytes of the blocks that are looked up. Each lookup reads about twenty further blocks.
  private static let lookupByteCount: UInt64 = 4 << 20
  /// What a row takes without its block: two tree nodes on average, and SQLite's own bytes.
  private static let bareRowByteCount = 96.0

  private let store: Corestore
  private let log: Hypercore
  private let role: Role
  private let bee: Hyperbee
  private var outdated: [UInt64: Bool] = [:]
  private var packing = RowPacking()
  private var blockBytes = 0.0
  private var hashBytes = 0.0

  init(of log: Hypercore, in store: Corestore, _ role: Role) {
    self.store = store
    self.log = log
    self.role = role
    bee = Hyperbee(log)
  }

  mutating func estimate() throws -> HistorySize {
    var end = log.length
    if case .ordered(let length) = role { end = min(end, length) }
    // Every compaction keeps block 0 of a view, and of the founder's log.
    guard end > 1, try !store.ownRows(of: log, in: 1..<end, limit: 1).isEmpty else { return HistorySize() }
    var start = try startOfRun(endingAt: end)
    try notePacking(of: start < end ? start..<end : 1..<end)
    do {
      try addRun(start..<end)
    } catch MerkleError.missingNode {
      start = end
    }
    try addWindows(1..<start)
    return HistorySize(blocks: UInt64(blockBytes), hashes: UInt64(hashBytes))
  }

  private mutating func notePacking(of range: Range<UInt64>) throws {
    for start in stride(from: range.lowerBound, to: range.upperBound, by: range.count / Self.packingWindowCount + 1) {
      packing.note(try store.ownRows(of: log, in: start..<range.upperBound, limit: Self.windowRowCount))
    }
  }

  // MARK: The run

  /// A node that has joined late can lack blocks after its cut, too.
  private func startOfRun(endingAt end: UInt64) throws -> UInt64 {
    var low = min(max(1, try log.cut().start), end)
    var high = end
    if try low == end || size(ofBlock: low) != nil { return low }
    while low < high {
      let middle = low + (high - low) / 2
      if try size(ofBlock: middle) != nil { high = middle } else { low = middle + 1 }
    }
    return low
  }

  private mutating func addRun(_ run: Range<UInt64>) throws {
    guard !run.isEmpty else { return }
    let first = try log.byteOffset(of: run.lowerBound)
    let byteCount = try max(first, log.byteOffset(of: run.upperBound)) - first
    let meanSize = max(1, byteCount / UInt64(run.count))
    guard case .view = role else { return add(Double(run.count), blocksOf: meanSize) }
    let affordable = Self.lookupByteCount / meanSize
    let count = min(max(affordable, Self.lookupCounts.lowerBound), Self.lookupCounts.upperBound)
    let step = Double(byteCount) / Double(count)
    for number in 0..<count {
      let offset = first + UInt64(step * (Double(number) + Self.jitter(number)))
      guard let index = try log.seek(bytes: offset)?.index, let size = try size(ofBlock: index), size > 0 else {
        continue
      }
      if try isOutdated(index) { add(step / Double(size), blocksOf: size) }
    }
  }

  // MARK: Before the run

  private mutating func addWindows(_ range: Range<UInt64>) throws {
    let stride = max(UInt64(Self.windowRowCount), UInt64(range.count) / Self.windowCount + 1)
    for (number, start) in Swift.stride(from: range.lowerBound, to: range.upperBound, by: Int(stride)).enumerated() {
      let part = start..<min(start + stride, range.upperBound)
      let rows = try store.ownRows(of: log, in: part, limit: Self.windowRowCount)
      guard let last = rows.last else { continue }
      let covered = rows.count < Self.windowRowCount ? UInt64(part.count) : last.index + 1 - start
      let weight = Double(part.count) / Double(covered)
      hashBytes += weight * Double(Self.needlessHashCount(rows)) * Self.bareRowByteCount
      try addBlocks(of: rows, weight: weight, place: Self.jitter(UInt64(number)))
    }
  }

  /// A block needs the hashes beside it for its proof, but none from the middle of a gap.
  private static func needlessHashCount(_ rows: [RowSize]) -> Int {
    let margin = 3
    return rows.indices.count { place in
      let around = rows[max(0, place - margin)..<min(rows.count, place + margin + 1)]
      guard let first = around.first, let last = around.last, around.count > margin else { return false }
      return last.index - first.index == around.count - 1 && around.allSatisfy { $0.blockByteCount == nil }
    }
  }

  /// - Parameter place: from 0 to 1; the block at that place among the bytes of the window stands for the others.
  private mutating func addBlocks(of rows: [RowSize], weight: Double, place: Double) throws {
    let blocks = rows.compactMap { row in row.blockByteCount.map { (index: row.index, size: $0) } }
    let byteCount = blocks.reduce(0) { $0 + $1.size }
    guard byteCount > 0 else { return }
    switch role {
    case .ordered:
      // Single blocks have stayed for their signatures. A row of blocks is the rest of an interrupted compaction.
      guard blocks.count > Self.windowRowCount / 2 else { return }
    case .view:
      var rest = Double(byteCount) * place
      let chosen = blocks.first { block in
        rest -= Double(block.size)
        return rest < 0
      }
      guard let chosen, try isOutdated(chosen.index) else { return }
    case .former:
      break
    }
    for block in blocks { add(weight, blocksOf: block.size) }
  }

  // MARK: Single blocks

  private func size(ofBlock index: UInt64) throws -> UInt64? {
    try store.ownRows(of: log, in: index..<index + 1, limit: 1).first?.blockByteCount
  }

  private mutating func isOutdated(_ index: UInt64) throws -> Bool {
    if let known = outdated[index] { return known }
    do {
      outdated[index] = try bee.get(bee.get(sequence: index).key)?.sequence != index
    } catch LogError.blockNotAvailable {
      // A node that still fetches its view cannot compact either.
      outdated[index] = false
    }
    return outdated[index] == true
  }

  /// Counts blocks of one size as history.
  private mutating func add(_ count: Double, blocksOf size: UInt64) {
    let taken = packing.byteCount(ofRow: size + UInt64(Self.bareRowByteCount))
    blockBytes += count * (taken - Self.bareRowByteCount)
    hashBytes += count * Self.bareRowByteCount
  }

  /// A fraction from 0 to 1 that never repeats. Equal steps could always hit the same block of a write that has several.
  private static func jitter(_ number: UInt64) -> Double {
    (Double(number + 1) * 0.618_033_988_75).truncatingRemainder(dividingBy: 1)
  }
}
