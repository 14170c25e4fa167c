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
        break
      }
      guard path.count < Tree.maximumHeight else { throw tree.tooHigh }
      node = try child(index, of: node)
    }
    guard node.keys.count >= Batch.splitCount || hasMarks else {
      appendPath(key, value)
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
    append(root, key, value)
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
  func append(_ root: DraftNode, _ key: [UInt8], _ value: [UInt8]?) {
    let sequence = sequence
    var index: [Child?] = []
    index.reserveCapacity(path.count + 4)
    _ = number(root, sequence, &index)
    pending.append(Pending(key: key, value: value, index: index, root: root))
    loadedRoot = nil
  }

  private func number(_ node: DraftNode, _ sequence: UInt64, _ index: inout [Child?]) -> Int {
    let offset = index.count
    index.append(nil)
    node.isChanged = false
    for link in node.children {
      guard case .loaded(let child) = link, child.node.isChanged else { continue }
      child.sequence = sequence
      child.offset = number(child.node, sequence, &index)
      index[child.offset] = child
    }
    return offset
  }

  /// A faster `append` for when only the nodes of the path changed.
  private func appendPath(_ key: [UInt8], _ value: [UInt8]?) {
    let sequence = sequence
    let root = path[0].node
    let index = [Child?](unsafeUninitializedCapacity: path.count) { buffer, count in
      buffer.initializeElement(at: 0, to: nil)
      for offset in 1..<max(1, path.count) {
        let above = path[offset - 1]
        let child = above.node.children[above.index].loaded
        child?.sequence = sequence
        child?.offset = offset
        buffer.initializeElement(at: offset, to: child)
      }
      count = path.count
    }
    for step in path { step.node.isChanged = false }
    pending.append(Pending(key: key, value: value, index: index, root: root))
    loadedRoot = nil
  }
}
