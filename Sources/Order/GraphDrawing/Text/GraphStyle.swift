/// The style of a graph that is drawn as text.
public struct GraphStyle: Sendable {
  /// The maximum number of columns in a line.
  public var width: Int
  /// Whether to use only ASCII characters.
  public var isASCII: Bool
  /// Whether lanes have colours (ECMA-48 escape sequences).
  public var hasColour: Bool
  /// Whether to show the beginning of each value.
  public var showsValues: Bool
  /// Whether keys are shortened, and a value takes the room of the votes and of the count of nodes that became final.
  package var isBrief = false

  /// Makes a style. The minimum width is 20.
  public init(width: Int, isASCII: Bool = false, hasColour: Bool = false, showsValues: Bool = false) {
    self.width = max(width, 20)
    self.isASCII = isASCII
    self.hasColour = hasColour
    self.showsValues = showsValues
  }
}

/// The characters that lanes are drawn with.
enum Glyph: Hashable {
  case empty, vertical, horizontal, dots
  /// Where a connector joins a lane that continues up and down, or only up.
  case fromLeft, fromRight, both, endFromLeft, endFromRight, endBoth
  /// A node: of an indexer, of another writer, or one that was decided on. The value says whether it has a value.
  case vote(Bool), other(Bool), decided(Bool)

  func character(_ isASCII: Bool) -> Character {
    switch self {
    case .empty: " "
    case .vertical: isASCII ? "|" : "│"
    case .horizontal: isASCII ? "-" : "─"
    case .dots: isASCII ? ":" : "⋮"
    case .fromLeft: isASCII ? "+" : "┤"
    case .fromRight: isASCII ? "+" : "├"
    case .both: isASCII ? "+" : "┼"
    case .endFromLeft: isASCII ? "'" : "┘"
    case .endFromRight: isASCII ? "`" : "└"
    case .endBoth: isASCII ? "'" : "┴"
    case .vote(let isFull): isASCII ? (isFull ? "O" : "o") : (isFull ? "●" : "○")
    case .other(let isFull): isASCII ? (isFull ? "X" : "x") : (isFull ? "■" : "□")
    case .decided(let isFull): isASCII ? (isFull ? "D" : "d") : (isFull ? "◆" : "◇")
    }
  }
}
