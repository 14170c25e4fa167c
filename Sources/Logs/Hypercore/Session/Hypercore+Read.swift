internal import ByteCoding

extension Hypercore: ReadableLog {
  /// The block at `index`, decrypted.
  ///
  /// - Throws: ``LogError/blockNotAvailable(index:length:)`` when it is not stored locally.
  public func block(at index: UInt64) throws -> [UInt8] {
    guard let block = try get(index) else { throw LogError.blockNotAvailable(index: index, length: tree.length) }
    return block
  }

  /// The block at `index`, decrypted, or nil when it is not stored locally.
  ///
  /// - Throws: ``SessionError/snapshotNotAvailable(index:)``, ``SessionError/closed(_:)``.
  public func get(_ index: UInt64) throws -> [UInt8]? {
    guard let stored = try storedBlock(index) else { return nil }
    return try encryption?.decrypt(stored, at: index) ?? stored
  }

  /// The block at `index` in its stored form, or nil when it is not stored locally.
  public func storedBlock(_ index: UInt64) throws -> [UInt8]? {
    guard index <= maximumSafeInteger else { throw SessionError.invalidBlockIndex }
    return try readAlone("get") { view in
      if frozen != nil && index >= view.tree.length { throw SessionError.snapshotNotAvailable(index: index) }
      return index < view.tree.length ? try view.block(at: index) : nil
    }
  }

  /// Makes all sessions of the log compare each block that they read with its hash. A damaged one counts as missing.
  package func checkReads() { context.checkedCores.insert(core.record.id) }

  /// Whether a block is stored locally.
  public func has(_ index: UInt64) throws -> Bool {
    try readAlone("has") { view in index < view.tree.length ? try view.hasBlock(index) : false }
  }

  /// Whether all blocks of a range are stored locally.
  public func has(_ range: Range<UInt64>) throws -> Bool {
    try readAlone("has") { view in
      guard range.upperBound <= view.tree.length else { return false }
      if frozen == nil { return try state.hasBlocks(range) }
      return try range.allSatisfy { try view.hasBlock($0) }
    }
  }

  /// The block that contains a byte offset, and the offset within the block. Nil when the nodes to find it are not
  /// stored, or when the offset lies beyond the end.
  public func seek(bytes: UInt64) throws -> (index: UInt64, offset: UInt64)? {
    guard bytes <= maximumSafeInteger else { throw SessionError.invalidSeek }
    return try readAlone("seek") { view in
      switch try view.tree.seek(bytes: bytes, padding: UInt64(padding), in: AnyNodeReader(view)) {
      case .found(let index, let offset): (index, offset)
      case .unresolved: nil
      }
    }
  }

  /// The offset of the first byte of a block, without padding.
  public func byteOffset(of index: UInt64) throws -> UInt64 {
    try readAlone("seek") { view in
      let offset = try view.tree.byteOffset(of: 2 * index, in: AnyNodeReader(view))
      return offset - min(offset, index * UInt64(padding))
    }
  }

  public func snapshot() throws -> any ReadableLog { try snapshotSession() }

  /// The fork, plus the number of rolled-back transactions from bit 40 on. For a snapshot, only the fork.
  public var epoch: UInt64 { tree.fork &+ (isSnapshot ? 0 : context.undoneTransactions << 40) }

  /// Runs `body` in the open transaction, or else in a new read transaction.
  public func reading<R>(_ body: () throws -> R) throws -> R { try context.read(body) }

  /// Opens a session on the current state of the log, which later appends and truncations do not change.
  public func snapshotSession() throws -> Hypercore {
    guard !isClosed else { throw SessionError.noSessionOnClosedCore }
    return try read("snapshot") { _ in
      Hypercore(
        core: core, state: state, frozen: try frozen ?? LogSnapshot(state), keyPair: keyPair, isReadOnly: true,
        encryption: encryption)
    }
  }

  // MARK: Small local values

  /// A value that this store keeps with the log, by key. It is never sent to peers.
  public func userData(_ key: String) throws -> [UInt8]? {
    try readAlone { _ in try context.storage.userData(key, in: core.record.area) }
  }

  /// Stores a value under a key; nil removes it. An equal value is not written again.
  public func setUserData(_ key: String, _ value: [UInt8]?) throws {
    try write("write") {
      guard try context.storage.userData(key, in: core.record.area) != value else { return }
      context.willChange()
      try context.storage.setUserData(key, value, in: core.record.area)
    }
  }

  public func userDataKeys() throws -> [String] {
    try readAlone { _ in try context.storage.userDataKeys(in: core.record.area) }
  }

  /// A value of the application's table that is stored with the log.
  public func local(_ key: [UInt8]) throws -> [UInt8]? {
    try readAlone { _ in try context.storage.local(key, in: core.record.area) }
  }

  /// Sets a value in the application's table that is stored with the log. Nil removes it.
  public func setLocal(_ key: [UInt8], _ value: [UInt8]?) throws {
    try write("write") {
      context.willChange()
      try context.storage.setLocal(key, value, in: core.record.area)
    }
  }

  /// The entries of the application's table with a key of at least `lower` and below `upper`, ascending.
  public func locals(
    from lower: [UInt8] = [], to upper: [UInt8]? = nil, limit: Int = .max
  ) throws -> [(key: [UInt8], value: [UInt8])] {
    try readAlone { _ in try context.storage.locals(from: lower, to: upper, in: core.record.area, limit: limit) }
  }
}

/// Type-erases a view, for generic functions that take a node reader.
struct AnyNodeReader: NodeReader {
  let view: any LogView
  init(_ view: any LogView) { self.view = view }
  func node(at index: UInt64) throws -> TreeNode? { try view.node(at: index) }
}
