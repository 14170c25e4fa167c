import Hypercore

extension Hyperbee {
  /// A read-only view of the current version. Later appends and truncations do not affect it.
  public func snapshot() throws -> Hyperbee {
    let stored = try log.snapshot()
    return Hyperbee(
      stored, options: options, prefix: prefix, fixedVersion: fixedVersion ?? max(1, stored.length), cache: cache,
      live: live,
      isMain: false)
  }

  /// A read-only view of version `version`, which must be a length at which an append ended; 0 means 1.
  ///
  /// A version beyond the end of the log reads the log itself: until the log is long enough, reads throw
  /// `LogError.blockNotAvailable`.
  public func checkout(_ version: UInt64) throws -> Hyperbee {
    guard version <= log.length else { return at(version) }
    return Hyperbee(
      try log.snapshot(), options: options, prefix: prefix, fixedVersion: max(1, version), cache: cache, live: live,
      isMain: false)
  }

  /// A read-only view of version `version` that reads the log itself, not a snapshot of it. Cheaper than
  /// ``checkout(_:)``, but valid only until the log is truncated.
  public func at(_ version: UInt64) -> Hyperbee {
    Hyperbee(
      log, options: options, prefix: prefix, fixedVersion: max(1, version), cache: cache, live: live, isMain: false)
  }

  /// Whether an append ended at a length. Within a batch, a block shows only a part of the tree, or none.
  ///
  /// Such a part stays as it is until the batch ends, and becomes the child of a later node. A root never does: the next
  /// batch writes its keys again.
  package func endsBatch(at length: UInt64) throws -> Bool {
    guard length > 1, length < log.length else { return length <= log.length }
    func block(_ sequence: UInt64) throws -> Block { try Block(decoding: log.block(at: sequence), sequence: sequence) }
    func sequences(_ node: BTreeNode) -> [UInt64] { (0..<node.keys.count).map { node.keys.sequence($0) } }
    return try log.reading {
      guard let top = try block(length - 1).level(at: 0) else { return false }
      let (address, own) = (NodeAddress(sequence: length - 1, offset: 0), sequences(top))
      guard !own.isEmpty else { return true }
      var keys: [[UInt8]]?
      for sequence in length..<log.length {
        let later = try block(sequence)
        let levels = try later.levels()
        if levels.contains(where: { $0.children.contains(address) }) { return false }
        if levels.contains(where: { sequences($0).contains(where: own.contains) }) { return true }
        if keys == nil { keys = try own.map { try block($0).key } }
        if keys?.contains(later.key) == true { return true }
      }
      return true
    }
  }

  /// A separate key space in this bee: every key begins with this instance's prefix, `name` and `separator`.
  public func sub(_ name: [UInt8], separator: [UInt8] = [0]) -> Hyperbee {
    Hyperbee(
      log, options: options, prefix: prefix + name + separator, fixedVersion: fixedVersion, cache: cache,
      live: live, isMain: false)
  }

  /// A separate key space in this bee, with the UTF-8 bytes of a text as its name.
  public func sub(_ name: String, separator: [UInt8] = [0]) -> Hyperbee {
    sub(Array(name.utf8), separator: separator)
  }
}
