public import Hypercore

extension SQLiteStorage {
  // MARK: Blocks

  public func block(_ index: UInt64, in area: AreaID) throws -> [UInt8]? {
    guard index < BlockID.limit else { return nil }
    sql.block.bind(BlockID.make(area, index), at: 1)
    guard try sql.block.step() else { return nil }
    let bytes = sql.block.optionalBytes(0)
    sql.block.reset()
    return try bytes ?? blockInFile(index, in: area)
  }

  /// The same, but nil for a block that has not the hash in its row. That is noted for the store's node.
  func soundBlock(_ index: UInt64, in area: AreaID) throws -> [UInt8]? {
    guard index < BlockID.limit else { return nil }
    sql.blockAndNodes.bind(BlockID.make(area, index), at: 1)
    guard try sql.blockAndNodes.step() else { return nil }
    let bytes = sql.blockAndNodes.optionalBytes(0)
    let isSound = bytes.map { bytes in
      sql.blockAndNodes.withBytes(1) { PackedNodes.holds(TreeNode(block: bytes, at: index), $0) }
    }
    sql.blockAndNodes.reset()
    guard isSound == false else { return try bytes ?? blockInFile(index, in: area) }
    if let key = try self.area(area).flatMap({ try core($0.core) })?.key {
      DamagedBlock(log: key, index: index).note(in: directory)
    }
    return nil
  }

  public func hasBlock(_ index: UInt64, in area: AreaID) throws -> Bool {
    guard index < BlockID.limit else { return false }
    sql.hasBlock.bind(BlockID.make(area, index), at: 1)
    guard try sql.hasBlock.step() else { return try hasBlockInFile(index, in: area) }
    sql.hasBlock.reset()
    return true
  }

  public func blockIndexes(_ range: Range<UInt64>, in area: AreaID, limit: Int) throws -> [UInt64] {
    bind(range, in: area, sql.blockIndexes)
    sql.blockIndexes.bind(Int64(limit), at: 3)
    var indexes: [UInt64] = []
    while try sql.blockIndexes.step() { indexes.append(BlockID.index(sql.blockIndexes.unsigned(0))) }
    let places = try soundPlaces(range, in: area)
    guard !places.isEmpty else { return indexes }
    for place in places { indexes += place.prefix(limit) }
    return Array(indexes.sorted().prefix(limit))
  }

  public func firstMissingBlock(from start: UInt64, in area: AreaID) throws -> UInt64 {
    try firstMissingBlock(from: start, before: BlockID.limit, in: area)
  }

  public func hasBlocks(_ range: Range<UInt64>, in area: AreaID) throws -> Bool {
    try firstMissingBlock(from: range.lowerBound, before: range.upperBound, in: area) >= range.upperBound
  }

  /// Stops at `end`, or at the end of a file that reaches beyond it.
  private func firstMissingBlock(from start: UInt64, before end: UInt64, in area: AreaID) throws -> UInt64 {
    var next = try firstBlockElsewhere(from: start, before: end, in: area)
    while next < end, let place = try fileTable()?.place(of: next, in: area), place.file.condition == .sound {
      next = try firstBlockElsewhere(from: place.blocks.upperBound, before: end, in: area)
    }
    return next
  }

  public func firstBlockElsewhere(from start: UInt64, in area: AreaID) throws -> UInt64 {
    try firstBlockElsewhere(from: start, before: BlockID.limit, in: area)
  }

  private func firstBlockElsewhere(from start: UInt64, before end: UInt64, in area: AreaID) throws -> UInt64 {
    // The query stops at the first row without a block, instead of looking for the next one with a block.
    bind(start..<max(start, end), in: area, sql.entries)
    defer { sql.entries.reset() }
    var expected = start
    while try sql.entries.step(), BlockID.index(sql.entries.unsigned(0)) == expected, sql.entries.integer(1) == 0 {
      expected += 1
    }
    return expected
  }

  /// Binds a range of entries, as rowids, to the first two parameters.
  private func bind(_ range: Range<UInt64>, in area: AreaID, _ statement: borrowing Statement) {
    let range = range.clamped(to: 0..<BlockID.limit)
    statement.bind(BlockID.make(area, 0) + range.lowerBound, at: 1)
    statement.bind(BlockID.make(area, 0) + range.upperBound, at: 2)
  }

  // MARK: Tree nodes

  public func node(_ index: UInt64, in area: AreaID) throws -> TreeNode? {
    let entry = FlatTree.entry(of: index)
    guard entry < BlockID.limit else { return nil }
    sql.nodes.bind(BlockID.make(area, entry), at: 1)
    guard try sql.nodes.step() else { return nil }
    defer { sql.nodes.reset() }
    return sql.nodes.withBytes(0) { PackedNodes.node(index, in: $0) }
  }

  public func nodeIndexes(_ range: Range<UInt64>, in area: AreaID) throws -> [UInt64] {
    bind(range, in: area, sql.nodesOfRange)
    defer { sql.nodesOfRange.reset() }
    var indexes: [UInt64] = []
    while try sql.nodesOfRange.step() {
      let entry = BlockID.index(sql.nodesOfRange.unsigned(0))
      sql.nodesOfRange.withBytes(1) { bytes in
        for index in FlatTree.nodes(ofEntry: entry) where PackedNodes.node(index, in: bytes) != nil {
          indexes.append(index)
        }
      }
    }
    return indexes.sorted()
  }

  // MARK: Changing entries

  public func appendEntries(_ blocks: [[UInt8]], nodes: [TreeNode], from index: UInt64, in area: AreaID) throws {
    guard !blocks.isEmpty else { return }
    willWrite()
    try checkEntries(to: index + UInt64(blocks.count))
    var id = BlockID.make(area, index)
    var first = 0
    for block in blocks {
      var end = first + 1
      while end < nodes.count && !FlatTree.isLeaf(nodes[end].index) { end += 1 }
      precondition(first < nodes.count && nodes[first].index == 2 * BlockID.index(id), "the nodes are not the blocks'")
      try PackedNodes.withPacked(nodes[first..<end]) { packed throws(StoreError) in
        sql.putEntry.bind(id, at: 1)
        try sql.putEntry.run(packed, at: 2, block, at: 3)
      }
      first = end
      id += 1
    }
  }

  public func putBlock(_ block: [UInt8], at index: UInt64, in area: AreaID) throws {
    willWrite()
    try checkEntries(to: index + 1)
    guard try !withoutReceived([StoredBlock(index: index, bytes: block[...])], in: area).isEmpty else { return }
    sql.putBlock.bind(BlockID.make(area, index), at: 1)
    try sql.putBlock.run(blob: block, at: 2)
  }

  public func putNodes(_ nodes: [TreeNode], in area: AreaID) throws {
    guard !nodes.isEmpty else { return }
    willWrite()
    for (entry, nodes) in Dictionary(grouping: nodes, by: { FlatTree.entry(of: $0.index) }) {
      try checkEntries(to: entry + 1)
      let id = BlockID.make(area, entry)
      sql.nodes.bind(id, at: 1)
      var packed: [UInt8] = []
      if try sql.nodes.step() {
        packed = sql.nodes.bytes(0)
        sql.nodes.reset()
      }
      for node in nodes { PackedNodes.put(node, into: &packed) }
      sql.putNodes.bind(id, at: 1)
      try sql.putNodes.run(blob: packed, at: 2)
    }
  }

  public func copyEntries(_ range: Range<UInt64>, from source: AreaID, to target: AreaID) throws {
    let range = range.clamped(to: 0..<BlockID.limit)
    guard !range.isEmpty else { return }
    willWrite()
    var rest = range
    while !rest.isEmpty { rest = try copyRows(rest, from: source, to: target)..<rest.upperBound }
    // The copy keeps its blocks, whatever becomes of the files.
    for index in try soundPlaces(range, in: source).joined() {
      if let block = try block(index, in: source) { try putBlock(block, at: index, in: target) }
    }
  }

  /// Copies the first rows of a range, and returns where to continue. For `INSERT … SELECT` within one table, SQLite would
  /// build a temporary table of the rows, and a journal of the pages that change.
  private func copyRows(_ range: Range<UInt64>, from source: AreaID, to target: AreaID) throws -> UInt64 {
    var (bytes, end) = ([UInt8](), range.upperBound)
    var rows: [(index: UInt64, nodes: Range<Int>, value: Range<Int>?)] = []
    func take(_ column: Int32) -> Range<Int> {
      let start = bytes.count
      sql.rowsOfRange.withBytes(column) { bytes.append(contentsOf: $0.assumingMemoryBound(to: UInt8.self)) }
      return start..<bytes.count
    }
    bind(range, in: source, sql.rowsOfRange)
    while end == range.upperBound, try sql.rowsOfRange.step() {
      let index = BlockID.index(sql.rowsOfRange.unsigned(0))
      rows.append((index, take(1), sql.rowsOfRange.isNull(2) ? nil : take(2)))
      if bytes.count >= 32 << 10 { end = index + 1 }
    }
    sql.rowsOfRange.reset()
    try bytes.withUnsafeBytes { bytes in
      for row in rows {
        sql.putEntry.bind(BlockID.make(target, row.index), at: 1)
        try sql.putEntry.run(
          .init(rebasing: bytes[row.nodes]), at: 2, row.value.map { .init(rebasing: bytes[$0]) }, at: 3)
      }
    }
    return end
  }

  public func deleteBlocks(_ range: Range<UInt64>, in area: AreaID) throws {
    guard !range.isEmpty else { return }
    willWrite()
    try deleteStoredBlocks(range, in: area)
    try forgetFiles(range, in: area)
  }

  /// Deletes blocks from the database only.
  func deleteStoredBlocks(_ range: Range<UInt64>, in area: AreaID) throws {
    bind(range, in: area, sql.deleteBlocks)
    try sql.deleteBlocks.run()
  }

  public func deleteEntries(_ range: Range<UInt64>, in area: AreaID) throws {
    guard !range.isEmpty else { return }
    willWrite()
    bind(range, in: area, sql.deleteEntries)
    try sql.deleteEntries.run()
    try forgetFiles(range, in: area)
  }

  func checkEntries(to end: UInt64) throws(StoreError) {
    guard end <= BlockID.limit else {
      throw .system(path: directory, operation: "write", detail: "a log is limited to 2^40 blocks")
    }
  }

  // MARK: Small local values

  public func userData(_ key: String, in area: AreaID) throws -> [UInt8]? {
    sql.userData.bind(UInt64(area.rawValue), at: 1)
    sql.userData.bind(key, at: 2)
    guard try sql.userData.step() else { return nil }
    defer { sql.userData.reset() }
    return sql.userData.bytes(0)
  }

  public func setUserData(_ key: String, _ value: [UInt8]?, in area: AreaID) throws {
    willWrite()
    guard let value else {
      sql.deleteUserData.bind(UInt64(area.rawValue), at: 1)
      sql.deleteUserData.bind(key, at: 2)
      return try sql.deleteUserData.run()
    }
    sql.putUserData.bind(UInt64(area.rawValue), at: 1)
    sql.putUserData.bind(key, at: 2)
    try sql.putUserData.run(blob: value, at: 3)
  }

  public func userDataKeys(in area: AreaID) throws -> [String] {
    sql.userDataKeys.bind(UInt64(area.rawValue), at: 1)
    defer { sql.userDataKeys.reset() }
    var keys: [String] = []
    while try sql.userDataKeys.step() { keys.append(sql.userDataKeys.text(0)) }
    return keys
  }

  public func local(_ key: [UInt8], in area: AreaID) throws -> [UInt8]? {
    sql.local.bind(UInt64(area.rawValue), at: 1)
    sql.local.bind(key, at: 2)
    guard try sql.local.step() else { return nil }
    defer { sql.local.reset() }
    return sql.local.bytes(0)
  }

  public func setLocal(_ key: [UInt8], _ value: [UInt8]?, in area: AreaID) throws {
    willWrite()
    guard let value else {
      sql.deleteLocal.bind(UInt64(area.rawValue), at: 1)
      sql.deleteLocal.bind(key, at: 2)
      return try sql.deleteLocal.run()
    }
    sql.putLocal.bind(UInt64(area.rawValue), at: 1)
    sql.putLocal.bind(key, at: 2)
    try sql.putLocal.run(blob: value, at: 3)
  }

  public func locals(
    from lower: [UInt8], to upper: [UInt8]?, in area: AreaID, limit: Int
  ) throws -> [(key: [UInt8], value: [UInt8])] {
    sql.locals.bind(UInt64(area.rawValue), at: 1)
    sql.locals.bind(lower, at: 2)
    sql.locals.bind(upper, at: 3)
    sql.locals.bind(Int64(limit), at: 4)
    defer { sql.locals.reset() }
    var entries: [(key: [UInt8], value: [UInt8])] = []
    while try sql.locals.step() { entries.append((sql.locals.bytes(0), sql.locals.bytes(1))) }
    return entries
  }
}
