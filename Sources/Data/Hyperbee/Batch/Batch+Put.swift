extension Batch {
  static let splitCount = 9
  /// The fewest keys that a node may have, except the root.
  static let minimumCount = 4

  /// Puts a value; nil stands for "no value".
  ///
  /// - Returns: whether ``flush()`` will append a block for the operation.
  @discardableResult
  public func put(_ key: [UInt8], _ value: [UInt8]?, when condition: Hyperbee.Condition? = nil) throws -> Bool {
    do {
      try start()
      return try insert(bee.prefix.isEmpty ? key : bee.prefix + key, value, condition)
    } catch {
      close()
      throw error
    }
  }

  private func insert(_ key: [UInt8], _ value: [UInt8]?, _ condition: Hyperbee.Condition?) throws -> Bool {
    var root = try root() ?? DraftNode()
    let entry = TreeKey(sequence: sequence, bytes: key)
    size += key.count + 16
    var node = root
    var growth: Int8 = 0
    path.removeAll(keepingCapacity: true)
    while true {
      let (isHit, index) = try search(key, in: node)
      path.append(Step(node: node, index: index))
      if isHit {
        if try isRefused(node.keys.sequence(index), key: key, value: value, isPut: true, condition) {
          mark()
          return false
        }
        node.keys[index] = entry
        break
      }
      if node.isLeaf {
        node.keys.insert(entry, at: index)
        growth = 1
        break
      }
      guard path.count < Tree.maximumHeight else { throw tree.tooHigh }
      node = try child(index, of: node)
    }
    guard node.keys.count >= Batch.splitCount || hasMarks else {
      appendPath(key, value, growth: growth)
      return true
    }
    for step in path { step.node.isChanged = true }
    path.removeLast()
    while node.keys.count >= Batch.splitCount {
      let (median, right) = split(node)
      guard let step = path.popLast() else {
        root = DraftNode(children: [ChildLink(new: node), ChildLink(new: right)])
        root.keys.append(median)
        size += root.size
        break
      }
      node = step.node
      node.keys.insert(median, at: step.index)
      node.children.insert(ChildLink(new: right), at: step.index + 1)
    }
    append(root, key, value, growth: growth)
    return true
  }

  /// Marks the inner nodes of the path as changed, as the reference implementation does after a refused put.
  private func mark() {
    hasMarks = true
    for step in path where !step.node.isLeaf { step.node.isChanged = true }
  }

  /// Moves the last four keys (and five children) into a new right neighbour, and removes and returns the key before
  /// them.
  private func split(_ node: DraftNode) -> (median: TreeKey, right: DraftNode) {
    let right = DraftNode(keys: node.keys.split(last: Batch.minimumCount))
    right.lastUse = time
    size += right.size
    let median = node.keys.removeLast()
    if !node.isLeaf {
      right.children = Array(node.children.suffix(Batch.minimumCount + 1))
      node.children.removeLast(Batch.minimumCount + 1)
    }
    return (median, right)
  }

  /// Numbers the changed nodes and adds the operation to those that will be appended.
  func append(_ root: DraftNode, _ key: [UInt8], _ value: [UInt8]?, growth: Int8) {
    let index = numbering.number(root, for: sequence)
    pending.append(Pending(key: key, value: value, growth: growth, index: index, root: root))
    loadedRoot = nil
  }

  /// A faster `append` for when only the nodes of the path changed.
  private func appendPath(_ key: [UInt8], _ value: [UInt8]?, growth: Int8) {
    let index = numbering.number(path: path, for: sequence)
    pending.append(Pending(key: key, value: value, growth: growth, index: index, root: path[0].node))
    loadedRoot = nil
  }
}
