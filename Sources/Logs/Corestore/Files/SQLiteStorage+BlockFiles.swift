public import ByteCoding
public import Hypercore
import HypercoreCrypto

/// Blocks that lie in files beside the database.
extension SQLiteStorage {
  /// What the connection knows of the files.
  struct KnownFiles {
    /// The table, if the store has one.
    var table: FileTable?
    /// A version of the database without the table.
    var versionWithout: UInt64?
    /// The files that wait for blocks, by the area of their log.
    var receivers: [(area: AreaID, receiver: BlockReceiver)] = []
    /// Blocks that were all there earlier in this download. Without it, each new block would cost a look at every file
    /// before it.
    var arrived: [AreaID: Range<UInt64>] = [:]
    var reader = BlockReader()

    /// Forgets the table, which another connection or a rollback may have changed.
    mutating func forget() { (table, versionWithout, arrived) = (nil, nil, [:]) }
  }

  /// The table of files; nil in a store without it.
  func fileTable() throws -> FileTable? {
    if let table = files.table { return table }
    let version = version
    if files.versionWithout == version { return nil }
    guard try sql.schemaVersion.step() else { return nil }
    let schema = sql.schemaVersion.integer(0)
    sql.schemaVersion.reset()
    guard schema >= Schema.versionWithFiles else {
      files.versionWithout = version
      return nil
    }
    files.table = try FileTable(database)
    return files.table
  }

  /// The table of files. Creates it when the first file is used, from when on older programs refuse the store.
  private func madeFileTable() throws -> FileTable {
    if let table = try fileTable() { return table }
    try database.execute("\(Schema.createFiles); PRAGMA user_version = \(Schema.versionWithFiles)")
    let table = try FileTable(database)
    files.table = table
    return table
  }

  // MARK: Reading

  /// The block at `index` if a file has it, and it still fits its hash.
  func blockInFile(_ index: UInt64, in area: AreaID) throws -> [UInt8]? {
    guard let table = try fileTable(), let place = try table.place(of: index, in: area),
      let leaf = try node(2 * index, in: area), leaf.size <= UInt64(Hypercore.maximumBlockSize)
    else { return nil }
    switch files.reader.read(leaf, in: place) {
    case .block(let bytes): return bytes
    case .missing: return nil
    case .damaged:
      table.damaged.insert(place.file.path)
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
    try madeFileTable().put(blocks, in: area)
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
      let receiver = try files.receivers.first {
        try $0.area == area && $0.receiver.take(block.index, block.bytes)
      }
      if let place = receiver?.receiver.place.part(block.index..<block.index + 1) {
        try madeFileTable().put(place, in: area)
      } else {
        others.append(block)
        // The database has it from now on, whatever became of a file.
        try fileTable()?.remove(block.index..<block.index + 1, in: area)
      }
    }
    return others
  }
}

extension Corestore {
  /// Writes blocks of a log that arrive from now on into a file. Other connections do not.
  public func receive(_ receiver: BlockReceiver, of log: Hypercore) throws {
    guard let storage = context.storage as? SQLiteStorage,
      let record = try context.read({ try storage.core(discoveryKey: log.discoveryKey) })
    else { throw StoreError.unknownCore(discoveryKey: log.discoveryKey) }
    storage.files.receivers.append((record.area, receiver))
  }

  /// Ends the use of all files that wait for blocks.
  public func endReceiving() {
    guard let storage = context.storage as? SQLiteStorage else { return }
    storage.files.receivers = []
    storage.files.arrived = [:]
  }

  /// A file that has blocks of a log which are not in the store.
  public struct OutsideFile: Sendable, Hashable {
    /// The absolute path.
    public let path: String
    /// The blocks.
    public fileprivate(set) var blocks: [Range<UInt64>]
    /// The number of bytes in them.
    public fileprivate(set) var byteCount: UInt64
    /// Whether it still seems to have them.
    public let condition: BlockFile.Condition
  }

  /// The files that have blocks of a log, in the order of the blocks.
  public func outsideFiles(of key: Fixed32) throws -> [OutsideFile] {
    guard let storage = context.storage as? SQLiteStorage else { return [] }
    return try read {
      guard let table = try storage.fileTable(), let record = try storage.core(discoveryKey: discoveryKey(of: key))
      else { return [] }
      var (files, positions) = ([OutsideFile](), [BlockFile: Int]())
      for place in try storage.filedBlocks(in: record.area) {
        let position = positions[place.file] ?? files.count
        if position == files.count {
          positions[place.file] = position
          let condition = table.damaged.contains(place.file.path) ? .damaged : place.file.condition
          files.append(OutsideFile(path: place.file.path, blocks: [], byteCount: 0, condition: condition))
        }
        let end = place.offset(of: place.blocks.upperBound)
        files[position].blocks.append(place.blocks)
        files[position].byteCount += min(end, place.file.stamp?.byteCount ?? end) - min(place.offset, end)
      }
      return files
    }
  }
}
