/// An open node that joins branches of indexers.
///
/// Only merges with a majority of votes matter. Until then, n − majority + 1 indexers are *watched*, enough to prevent
/// a majority: ``WatchList`` notices when the reason for each missing vote may have ended.
package final class Merge {
  unowned let node: Node
  let place: Int
  /// Merges are numbered in the order in which they arrive.
  let order: UInt64
  /// Whether the node is not yielded yet.
  var isOpen = true
  /// Whether a majority votes for the node. This never becomes false again.
  var hasMajority = false
  /// The indexers whose missing votes are watched.
  var isWatched: [Bool]

  init(node: Node, place: Int, order: UInt64, indexers: Int) {
    self.node = node
    self.place = place
    self.order = order
    isWatched = Array(repeating: false, count: indexers)
  }
}
