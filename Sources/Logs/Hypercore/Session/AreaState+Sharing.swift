/// Content that states share: drafts share the start of their parent, and snapshots share the blocks of the live state.
extension AreaState {
  // MARK: Drafts

  /// Extends this state to a longer tree, with the blocks and nodes of another state.
  func extend(to new: MerkleTree, from source: AreaState, _ signing: Signing) throws {
    context.touch(self)
    let start = tree.length
    try copy(start..<new.length, from: source)
    recent.insert(start..<new.length, from: source.recent)
    try didStoreBlocks(start..<new.length)
    grow(to: new, signing)
  }

  /// Makes a longer tree, whose entries are stored, the head of this state.
  func grow(to new: MerkleTree, _ signing: Signing) {
    context.touch(self)
    tree = new
    didChangeHead(signing)
    hasPendingAppend = true
  }

  /// Replaces the first `length` blocks of this draft by a reference to the parent, which stores the same blocks.
  func share(_ length: UInt64, with parent: AreaID) throws {
    context.touch(self)
    recent.removeAll()
    try storage.deleteEntries(0..<length, in: id)
    area.dependency = Dependency(area: parent, length: length)
  }

  /// Replaces the whole content by a reference to the first `length` blocks of `parent`.
  func rebase(onto parent: AreaState, length: UInt64) throws {
    let new = try parent.tree(at: length)
    let shared = try commonLength(with: parent, limit: min(length, tree.length))
    context.touch(self)
    try preserve(from: shared, oldLength: tree.length)
    let old = tree
    recent.removeAll()
    try storage.deleteEntries(0..<old.length, in: id)
    area.dependency = Dependency(area: parent.id, length: length)
    tree = new
    tree.fork = shared < old.length ? old.fork + 1 : old.fork
    didChangeHead(.given(try parent.signature()))
    if shared < old.length { didTruncate(to: shared) }
    if length > shared { hasPendingAppend = true }
  }

  func resetFork(to fork: UInt64) {
    guard tree.fork != fork else { return }
    context.touch(self)
    tree.fork = fork
    isHeadStale = true
  }

  /// Deletes the draft. Drafts that depend on it first get their own copies.
  func delete() throws {
    context.touch(self)
    try preserve(from: 0, oldLength: tree.length)
    try storage.deleteArea(id)
    isDead = true
    context.states[id] = nil
    context.afterRollback { [self] in
      isDead = false
      context.states[id] = self
    }
  }

  /// The length of the common start of two states. It may be too short, because only whole roots are compared.
  func commonLength(with other: AreaState, limit: UInt64) throws -> UInt64 {
    var common: UInt64 = 0
    for index in FlatTree.Roots(from: 0, to: limit) {
      guard let mine = try node(at: index), try other.node(at: index) == mine else { break }
      common = FlatTree.nextLeaf(index) / 2
    }
    return common
  }

  // MARK: Content that others still need

  /// Deletes the entries that a truncation removes, after copying them for the drafts and snapshots that share them.
  func cut(from length: UInt64, oldLength: UInt64) throws {
    try preserve(from: length, oldLength: oldLength)
    recent.removeAll()
    try storage.deleteEntries(length..<oldLength, in: id)
    if let dependency = area.dependency, length < dependency.length { try borrowOnly(length) }
    area.contiguousLength = min(area.contiguousLength, length)
    area.remoteContiguousLength = min(area.remoteContiguousLength, length)
  }

  /// Copies the entries that a truncation to `length` deletes: into memory for snapshots, into their own areas for
  /// drafts.
  func preserve(from length: UInt64, oldLength: UInt64) throws {
    guard length < oldLength else { return }
    for box in snapshots { try box.value?.truncate(to: length) }
    for area in try storage.dependents(of: id) {
      guard let dependency = area.dependency, dependency.length > length else { continue }
      let draft = try context.state(area.id)
      try draft.adopt(length..<dependency.length, from: self)
    }
  }

  /// Copies a range of blocks, and the nodes above them, from the area with which this state shared them.
  func adopt(_ range: Range<UInt64>, from parent: AreaState) throws {
    context.touch(self)
    recent.removeAll()
    try copy(range, from: parent)
    try borrowOnly(range.lowerBound)
  }

  /// Shortens the part that another area stores. A default state that borrows nothing any more is like any other.
  private func borrowOnly(_ length: UInt64) throws {
    area.dependency?.length = length
    guard area.name == nil, length == 0 else { return }
    area.dependency = nil
    area.contiguousLength = try storage.firstBlockElsewhere(from: 0, in: id)
  }

  /// Copies the stored entries of a range, including those of the areas on which the source is layered.
  func copy(_ range: Range<UInt64>, from source: AreaState) throws {
    var range = range
    if let dependency = source.area.dependency, range.lowerBound < dependency.length {
      let shared = range.clamped(to: 0..<dependency.length)
      try copy(shared, from: context.state(dependency.area))
      range = shared.upperBound..<range.upperBound
    }
    if !range.isEmpty { try storage.copyEntries(range, from: source.id, to: id) }
  }

  /// Shortens the snapshots to the blocks that the old and the new tree share, after another process replaced the tree.
  func truncateSnapshots(after old: MerkleTree) throws {
    guard snapshots.contains(where: { $0.value != nil }) else { return }
    var common: UInt64 = 0
    for root in old.roots {
      guard FlatTree.rightSpan(root.index) < 2 * tree.length, try node(at: root.index) == root else { break }
      common = FlatTree.nextLeaf(root.index) / 2
    }
    for box in snapshots { try box.value?.lose(from: common) }
  }
}
