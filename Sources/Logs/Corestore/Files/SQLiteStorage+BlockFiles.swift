public import Hypercore
import SystemPackage

/// Blocks that lie in files beside the database.
extension SQLiteStorage {
  /// What the connection knows of the files.
  struct KnownFiles {
    /// The table, if the store has one.
    var table: FileTable?
    /// A version of the database without the table.
    var versionWithout: UInt64?
    /// The files that wait for blocks, by the area of their log.
    var receivers: [(area: AreaID, receiver: any BlockTaker)] = []
    /// Blocks that were all there earlier in this download. Without it, each new block would cost a look at every file
    /// before it.
    var arrived: [AreaID: Range<UInt64>] = [:]
    var reader = BlockReader()
    /// The database, for ``FreePages``. It is never closed: that would drop the locks of all connections of the process.
    var database: FileDescriptor?

    /// Forgets the table, which another connection or a rollback may have changed.
    mutating func forget() { (table, versionWithout, arrived) = (nil, nil, [:]) }
  }

  /// The table of files; nil in a store without it.
  func fileTable() throws -> FileTable? {
    if let table = files.table { return table }
    let version = version
    if files.versionWithout == version { return nil }
    guard try schemaVersion() >= Schema.versionWithFiles else {
      files.versionWithout = version
      return nil
    }
    files.table = try FileTable(database)
    return files.table
  }

  /// Notes where blocks lie. The first file of each kind raises the version, so that older programs refuse the store.
  private func put(_ place: FiledBlocks, in area: AreaID) throws {
    if try fileTable() == nil {
      try database.execute("\(Schema.createFiles); PRAGMA user_version = \(Schema.versionWithFiles)")
      files.table = try FileTable(database)
    }
    if place.file.isOwned, try schemaVersion() < Schema.versionWithFolder {
      try database.execute("PRAGMA user_version = \(Schema.versionWithFolder)")
    }
    try files.table?.put(place, in: area)
  }

  private func schemaVersion() throws -> Int64 {
    guard try sql.schemaVersion.step() else { return 0 }
    defer { sql.schemaVersion.reset() }
    return sql.schemaVersion.integer(0)
  }

  // MARK: Reading

  /// The block at `index` if a file has it, and it still fits its hash.
  func blockInFile(_ index: UInt64, in area: AreaID) throws -> [UInt8]? {
    guard let table = try fileTable(), let place = try table.place(of: index, in: area),
      let leaf = try node(2 * index, in: area), leaf.size <= UInt64(Hypercore.maximumBlockSize)
    else { return nil }
    for (wanted, receiver) in files.receivers where wanted == area {
      if let bytes = receiver.waitingBlock(index) { return bytes }
    }
    switch files.reader.read(leaf, in: place) {
    case .block(let bytes): return bytes
    case .missing: return nil
    case .damaged:
      // Bytes of a file that still arrives may be on their way to the disk.
      guard place.file.stamp != nil else { return nil }
      if table.damaged.insert(place.file.path).inserted, place.file.isOwned {
        FileFolder.noteDamage(place.file.path)
        if let key = try self.area(area).flatMap({ try core($0.core) })?.key { requestRepair(of: index, in: key) }
      }
      return nil
    }
  }

  func hasBlockInFile(_ index: UInt64, in area: AreaID) throws -> Bool {
    try fileTable()?.place(of: index, in: area)?.file.condition == .sound
  }

  /// The blocks of a range that files seem to have.
  func soundPlaces(_ range: Range<UInt64>, in area: AreaID) throws -> [Range<UInt64>] {
    guard let table = try fileTable() else { return [] }
    return try table.places(range, in: area).filter { $0.file.condition == .sound }.map { $0.blocks.clamped(to: range) }
  }

  public func endInFiles(from start: UInt64, in area: AreaID) throws -> UInt64 {
    guard try hasBlockInFile(start, in: area) else { return start }
    let known = files.arrived[area].flatMap { $0.contains(start) ? $0.upperBound : nil }
    let end = try firstMissingBlock(from: known ?? start, in: area)
    if !files.receivers.isEmpty { files.arrived[area] = start..<end }
    return end
  }

  public func filedBlocks(in area: AreaID) throws -> [FiledBlocks] {
    try fileTable()?.places(0..<BlockID.limit, in: area) ?? []
  }

  // MARK: Writing

  public func leave(_ blocks: FiledBlocks, in area: AreaID) throws {
    willWrite()
    try checkEntries(to: blocks.blocks.upperBound)
    try deleteStoredBlocks(blocks.blocks, in: area)
    try put(blocks, in: area)
  }

  func forgetFiles(_ range: Range<UInt64>, in area: AreaID) throws {
    files.arrived[area] = nil
    try fileTable()?.remove(range, in: area)
  }

  /// Writes blocks into the files that wait for them, and returns the others.
  func withoutReceived(_ blocks: [StoredBlock], in area: AreaID) throws -> [StoredBlock] {
    guard try !files.receivers.isEmpty || fileTable() != nil else { return blocks }
    var others: [StoredBlock] = []
    for block in blocks {
      var place: FiledBlocks?
      for (wanted, receiver) in files.receivers where wanted == area && place == nil {
        place = try receiver.take(block)
      }
      if let place {
        try put(place, in: area)
      } else {
        others.append(block)
        // The database has it from now on, whatever became of a file.
        try fileTable()?.remove(block.index..<block.index + 1, in: area)
      }
    }
    for (wanted, receiver) in files.receivers where wanted == area { try receiver.didTake() }
    return others
  }

  /// Deletes those of some files of the store's folder that have no blocks of any log.
  func removeFiles(_ paths: Set<String>) throws {
    // A power failure must not bring back rows whose file is gone.
    try makeDurable()
    // Files get their first row under the write lock. On this connection, its owner would not know of the transaction.
    let other = try sibling()
    try other.begin(.write)
    defer { other.rollback() }
    for path in paths.subtracting(try other.fileTable()?.paths() ?? []) { try FileFolder.remove(path) }
  }

  /// A second connection to the store.
  func sibling() throws -> SQLiteStorage {
    var options = options
    (options.create, options.busyTimeoutMilliseconds) = (false, patienceMilliseconds)
    return try SQLiteStorage(directory: directory, options: options)
  }
}
