import Autobase
import ByteCoding
import GraphDrawing

/// Tells which log entries of an order had seen which, and why one comes after another.
struct Causality {
  enum Reason: String {
    case ownLog = "own-log"
    case dependency
    case earlierGroup = "earlier-group"
    case smallerKey = "smaller-key"
    /// The later one has the smaller key, but depends on a log entry with a larger one.
    case laterBranch = "later-branch"
  }

  private let history: OrderHistory
  /// For each place, the first length of each log that has seen it.
  private var firstLengths: [Int: [Fixed32: UInt64]] = [:]

  /// - Parameter places: all that will be asked about.
  init(_ history: OrderHistory, places: Set<Int>) {
    self.history = history
    let (writers, last) = (Set(places.map { history.node($0).key }), places.max() ?? 0)
    for place in places {
      var lengths = [history.node(place).key: history.node(place).length]
      for later in place...last {
        guard case let node = history.node(later), lengths[node.key] == nil,
          history.entries.heads(later).contains(where: { $0.length >= lengths[$0.key] ?? .max })
        else { continue }
        lengths[node.key] = node.length
        if writers.allSatisfy({ lengths[$0] != nil }) { break }
      }
      firstLengths[place] = lengths
    }
  }

  func has(_ place: Int, seen other: Int) -> Bool {
    history.node(place).length >= firstLengths[other]?[history.node(place).key] ?? .max
  }

  func why(_ place: Int, follows other: Int, _ names: NodeNames) -> (reason: Reason, text: String) {
    let (later, earlier) = (history.node(place), history.node(other))
    let (node, first) = (names(later.key), names(earlier))
    if later.key == earlier.key { return (.ownLog, "\(node) made this write after its own write \(first)") }
    if has(place, seen: other) { return (.dependency, "\(node) had seen \(first) when it made this write") }
    let apart = "neither this write nor \(first) had seen the other, "
    if history.entries.group(place) != history.entries.group(other) {
      return (
        .earlierGroup,
        apart + "and the indexers fixed the place of \(first) earlier, as happens when \(node) is cut off or slow"
      )
    }
    return earlier.key < later.key
      ? (.smallerKey, apart + "so the nodes' keys break the tie, and the key of \(names(earlier.key)) is smaller")
      : (
        .laterBranch,
        apart + "but this write depends on a third node's log entry, which comes "
          + "after \(first) because that node's key is larger"
      )
  }
}
