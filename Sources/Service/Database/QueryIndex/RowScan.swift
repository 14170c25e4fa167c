import Database
import IndexEncoder

/// Iterates over the rows of one run in a key range, skipping those that the prefilter rules out.
private struct Cursor {
  private let run: Run
  private let range: KeyRange
  private let reverse: Bool
  private let prefilter: RowPrefilter?
  private let needed: [Int]
  private var chunks: Range<Int>
  private var chunk = Chunk([])
  private var rows = 0..<0

  init(_ run: Run, _ range: KeyRange, reverse: Bool, _ prefilter: RowPrefilter?) {
    (self.run, self.range, self.reverse, self.prefilter) = (run, range, reverse, prefilter)
    needed = prefilter?.search.map(Trigrams.needed) ?? []
    let end = (range.lt ?? range.lte).map { run.chunkCount(upTo: $0[...]) } ?? run.places.count
    chunks = min(end, max(0, ((range.gt ?? range.gte).map { run.chunkCount(upTo: $0[...]) } ?? 0) - 1))..<end
  }

  mutating func next() throws(Run.Damage) -> Row? {
    while true {
      while let row = reverse ? rows.popLast() : rows.popFirst() {
        guard let prefilter else { return chunk[row] }
        if prefilter.hasTests, prefilter.verdict(chunk.abbreviations(row)) == false { continue }
        if prefilter.search?.occurs(in: chunk.text(row)) != false { return chunk[row] }
      }
      guard let index = reverse ? chunks.popLast() : chunks.popFirst() else { return nil }
      if let search = prefilter?.search {
        guard run.places[index].trigrams.has(needed), try search.occurs(in: run.text(index)) else { continue }
      }
      if let prefilter, prefilter.hasTests {
        guard try prefilter.passesAny(of: run.abbreviations(index), rowCount: run.places[index].count) else { continue }
      }
      chunk = try run.chunk(index)
      let end = range.lt.map { chunk.place(of: $0[...]) } ?? range.lte.map { chunk.place(of: $0[...], isAfter: true) }
      let start = range.gt.map { chunk.place(of: $0[...], isAfter: true) } ?? range.gte.map { chunk.place(of: $0[...]) }
      rows = min(start ?? 0, end ?? chunk.count)..<(end ?? chunk.count)
    }
  }
}

/// Looks up keys in runs. It caches the last chunk of each run, since consecutive keys are often in the same chunk.
struct RowFinder {
  private let runs: [Run]
  private var last: [(index: Int, chunk: Chunk)?]

  /// - Parameter runs: the newest first.
  init(_ runs: [Run]) { (self.runs, last) = (runs, runs.map { _ in nil }) }

  /// The last change of a key in the first `count` runs.
  mutating func row(_ key: ArraySlice<UInt8>, among count: Int = .max) throws(Run.Damage) -> Row? {
    for (number, run) in runs.prefix(count).enumerated() {
      guard case let index = run.chunkCount(upTo: key) - 1, index >= 0 else { continue }
      if last[number]?.index != index { last[number] = (index, try run.chunk(index)) }
      guard let chunk = last[number]?.chunk else { continue }
      let place = chunk.place(of: key)
      if place < chunk.count, compare(chunk.key(place), key) == 0 { return chunk[place] }
    }
    return nil
  }
}

/// Merges several runs, and yields the last change of each key in a range.
struct RowScan {
  private var cursors: [Cursor]
  private var heads: [Row?] = []
  private let reverse: Bool
  /// Finds newer changes of a key. A prefilter may have skipped the update or deletion that supersedes a matching row.
  private var later: RowFinder?

  /// - Parameter runs: the newest first.
  init(
    _ runs: [Run], _ range: KeyRange = KeyRange(), reverse: Bool = false, prefilter: RowPrefilter? = nil
  ) throws(Run.Damage) {
    (cursors, self.reverse) = (runs.map { Cursor($0, range, reverse: reverse, prefilter) }, reverse)
    later = prefilter.map { _ in RowFinder(runs) }
    for index in cursors.indices { heads.append(try cursors[index].next()) }
  }

  mutating func next(withDeleted: Bool = false) throws(Run.Damage) -> Row? {
    while true {
      var best = -1
      for index in heads.indices {
        guard let head = heads[index] else { continue }
        let order = best < 0 ? 0 : heads[best].map { compare(head, $0) } ?? 0
        if best < 0 || (reverse ? order > 0 : order < 0) {
          best = index
        } else if order == 0 {
          heads[index] = try cursors[index].next()
        }
      }
      guard best >= 0, let row = exchange(&heads[best], with: try cursors[best].next()) else { return nil }
      guard withDeleted || !row.isDeleted else { continue }
      if best == 0 { return row }
      if try later?.row(row.key, among: best) == nil { return row }
    }
  }
}
