public import Autobase
import ByteCoding

/// Selects the nodes of an order to show.
public struct GraphSelection: Sendable, Hashable {
  /// The part of the order to draw.
  public var range: Range<Int>
  /// The positions to show, in ascending order. The nodes between them are folded.
  public var places: [Int]

  /// Selects a whole range.
  public init(_ range: Range<Int>) {
    self.range = range
    places = Array(range)
  }

  /// The row of a position that is shown; nil for others.
  func row(of place: Int) -> Int? {
    guard range.contains(place) else { return nil }
    if places.count == range.count { return place - range.lowerBound }
    var (low, high) = (0, places.count)
    while low < high {
      let middle = (low + high) / 2
      if places[middle] < place { low = middle + 1 } else { high = middle }
    }
    return low < places.count && places[low] == place ? low : nil
  }

  /// Selects the most informative nodes of a range for a given number of lines, and folds the rest.
  ///
  /// Nodes are ranked by how much their references add: how many nodes of another writer a node refers to that its own
  /// writer had not referred to before. So where long separate branches join, both the joining node and the joined one
  /// are shown, and nodes that only continue a log are folded. The ends of the range, the border between final and
  /// other nodes, and each writer's first node rank highest.
  ///
  /// - Parameters:
  ///   - lines: the maximum number of lines, including folds; at least two, for the ends.
  ///   - landmark: a node that is always shown.
  public init(folding range: Range<Int>, of source: some GraphSource, lines: Int, landmark: Checkout? = nil) {
    self.range = range
    let ranking = Ranking(range, source, landmark.flatMap { source.position($0) })
    // Find by bisection how much of the ranking fits. That works since more positions hardly ever take fewer lines.
    var (low, high) = (min(ranking.places.count, 1), min(ranking.places.count, max(lines, 2)))
    while low < high {
      let middle = (low + high + 1) / 2
      if Self.lines(Self.closed(ranking.places.prefix(middle), range), range) <= max(lines, 2) {
        low = middle
      } else {
        high = middle - 1
      }
    }
    places = Self.closed(ranking.places.prefix(low), range)
  }

  /// The positions in order. A gap of a single node is filled, since its fold would take a line, too.
  private static func closed(_ chosen: ArraySlice<Int>, _ range: Range<Int>) -> [Int] {
    var places: [Int] = []
    var next = range.lowerBound
    for place in chosen.sorted() + [range.upperBound] {
      if place == next + 1 { places.append(next) }
      if place < range.upperBound { places.append(place) }
      next = place + 1
    }
    return places
  }

  private static func lines(_ places: [Int], _ range: Range<Int>) -> Int {
    var lines = places.count
    var next = range.lowerBound
    for place in places + [range.upperBound] {
      if place > next { lines += 1 }
      next = place + 1
    }
    return lines
  }
}

extension GraphSelection {
  /// The informative positions of a range, in descending order of information.
  private struct Ranking {
    var places: [Int] = []

    init(_ range: Range<Int>, _ source: some GraphSource, _ landmark: Int?) {
      var score = [UInt64](repeating: 0, count: range.count)
      func add(_ place: Int, _ points: UInt64) {
        guard range.contains(place) else { return }
        let (sum, overflow) = score[place - range.lowerBound].addingReportingOverflow(points)
        score[place - range.lowerBound] = overflow ? .max : sum
      }
      var referred = ReferredLengths()
      for place in range {
        let node = source.node(place)
        if referred.isNew(node.key) { add(place, 1 << 62) }
        for other in source.references(place) where other.key != node.key {
          let news = referred.note(other, by: node.key)
          guard news > 0 else { continue }
          add(place, news)
          // The end of a branch is as informative as the node that joins it, unless the branch is a single node.
          if news > 1, let index = source.position(other) { add(index, news) }
        }
      }
      for place in [range.lowerBound, range.upperBound - 1, landmark ?? range.lowerBound] { add(place, .max) }
      if let final = source.finalCount, range.contains(final) {
        add(final - 1, .max)
        add(final, .max)
      }
      places = range.filter { score[$0 - range.lowerBound] > 0 }.sorted {
        let (a, b) = (score[$0 - range.lowerBound], score[$1 - range.lowerBound])
        return a != b ? a > b : $0 < $1
      }
    }
  }

  /// How much of each log the nodes of each writer have referred to.
  private struct ReferredLengths {
    private var ranks: [Fixed32: Int] = [:]
    private var lengths: [Int: UInt64] = [:]
    private var isWritten: Set<Int> = []

    /// Whether this is the writer's first node. Records the writer.
    mutating func isNew(_ key: Fixed32) -> Bool { isWritten.insert(rank(key)).inserted }

    /// How many nodes a writer refers to for the first time with this reference. Records the reference.
    mutating func note(_ node: Checkout, by key: Fixed32) -> UInt64 {
      let pair = rank(key) << 32 | rank(node.key)
      let before = lengths[pair] ?? 0
      guard node.length > before else { return 0 }
      lengths[pair] = node.length
      return node.length - before
    }

    private mutating func rank(_ key: Fixed32) -> Int {
      if let rank = ranks[key] { return rank }
      ranks[key] = ranks.count
      return ranks.count - 1
    }
  }
}
