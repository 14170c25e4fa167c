/// A graph as SVG: one row per node, newest last, and one lane per writer.
///
/// The picture is self-contained: shapes, a style sheet that also supports dark mode, a title with the full description
/// of each node, and a title and description of the whole picture for screen readers. Final nodes have a shaded
/// background. References are lines, votes are dashed lines, and nodes that were decided on are diamonds.
public struct GraphVector {
  let graph: OrderGraph
  let names: NodeNames
  let title: String
  let showsValues: Bool
  /// Whether to draw the rows from the last to the first, each with its value before the facts about the order.
  package var isNewestFirst = false
  let lines: [OrderGraph.Line]
  /// Whether to leave room for votes next to the lanes.
  let hasVotes: Bool
  let lineOfRow: [Int]
  let extents: [(first: Int, last: Int)]

  static let rowHeight = 20
  static let laneWidth = 22
  static let top = 34
  /// Eight colours that people with any colour vision can distinguish, after Okabe and Ito.
  static let colourCount = 8

  /// Makes a drawing of a graph.
  ///
  /// - Parameter title: the title of the picture.
  public init(_ graph: OrderGraph, _ names: NodeNames, title: String, showsValues: Bool = false) {
    self.graph = graph
    self.names = names
    self.title = title
    self.showsValues = showsValues
    lines = graph.lines
    hasVotes = graph.rows.contains { !$0.votesFor.isEmpty }
    var lineOfRow = [Int](repeating: 0, count: graph.rows.count)
    var extents = [(first: Int, last: Int)](repeating: (.max, -1), count: graph.lanes.count)
    for (i, line) in lines.enumerated() {
      switch line {
      case .row(let row):
        lineOfRow[row] = i
        extents[graph.rows[row].lane] = (min(extents[graph.rows[row].lane].first, i), i)
      case .fold(let fold):
        for count in graph.folds[fold].counts { extents[count.lane] = (min(extents[count.lane].first, i), i) }
      }
    }
    self.lineOfRow = lineOfRow
    self.extents = extents
  }

  /// Passes each line to `line`.
  public func write(_ line: (String) throws -> Void) rethrows {
    let size = (width: textLeft + textWidth, height: bottom + Self.rowHeight)
    try line(
      "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"\(size.width)\" height=\"\(size.height)\" "
        + "viewBox=\"0 0 \(size.width) \(size.height)\" role=\"img\" aria-labelledby=\"title desc\">")
    try line("<title id=\"title\">\(Self.text(title))</title>")
    try line("<desc id=\"desc\">\(Self.text(description))</desc>")
    try line("<style>\(Self.style)</style>")
    try line("<rect class=\"ground\" width=\"\(size.width)\" height=\"\(size.height)\"/>")
    try writeFinal(size.width, line)
    try writeLanes(line)
    try line("<g class=\"votes\">")
    try writeVotes(line)
    try line("</g>")
    try line("<g class=\"edges\">")
    for (i, row) in graph.rows.enumerated() { try writeEdges(row, i, line) }
    try line("</g>")
    for (i, item) in lines.enumerated() {
      switch item {
      case .row(let row): try writeNode(graph.rows[row], i, line)
      case .fold(let fold): try writeFold(graph.folds[fold], i, line)
      }
    }
    let marks =
      graph.knowsFinal
      ? "● indexer · ■ writer · ◆ decided: all it has seen became final · hollow: no value · dashed: votes"
      : "■ log entry · hollow: no value"
    try line("<text class=\"note\" x=\"10\" y=\"\(bottom + 8)\">\(marks)</text>")
    try line("</svg>")
  }
}

// MARK: Positions

extension GraphVector {
  func y(_ line: Int) -> Int { y(row: isNewestFirst ? lines.count - 1 - line : line) }
  private func y(row: Int) -> Int { Self.top + row * Self.rowHeight + Self.rowHeight / 2 }
  /// The middle of the row below the last one.
  var bottom: Int { y(row: lines.count) }
  func x(_ lane: Int) -> Int { indexWidth + (hasVotes ? 40 : 14) + lane * Self.laneWidth }

  var indexWidth: Int { 8 * String(graph.rows.last?.index ?? 0).count + 10 }
  var textLeft: Int { x(max(graph.lanes.count, 1)) }
  var textWidth: Int { showsValues ? 640 : 380 }

  func place(_ row: Int) -> (x: Int, y: Int) { (x(graph.rows[row].lane), y(lineOfRow[row])) }
}
