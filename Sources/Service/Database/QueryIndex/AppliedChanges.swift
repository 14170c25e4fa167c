package import ByteCoding
package import Hyperbee

/// Changes that the node has applied and still had in memory, so that an ``IndexBuilder`` need not read their blocks.
package struct AppliedChanges: Sendable {
  package let list: ChangeList
  /// The tree hash of the view at the end of the list. The builder compares it with that of the stored view, which may have
  /// lost a commit or moved to another core since.
  let treeHash: Fixed32

  package init(_ list: ChangeList, treeHash: Fixed32) {
    self.list = list
    self.treeHash = treeHash
  }
}
