import ByteCoding
import Hypercore

/// The table `files`: a row for each run of blocks that lie in one file. Only stores that have such blocks have it.
final class FileTable {
  private let covering, following, insertion, deletion: Statement
  private unowned let database: Database
  /// The folder of the store, with a slash at the end.
  private let folder: String
  /// The folder above it, with a slash at the end. Files in it are named relative to the store, so that both can be
  /// moved together.
  private let surroundings: String
  /// The files in which a block had other bytes, though they looked the same.
  var damaged: Set<String> = []
  /// The files of the store's folder that have lost blocks in the open transaction, and may not be needed any more.
  private var released: Set<String> = []

  init(_ database: Database) throws(StoreError) {
    self.database = database
    let path = database.fullPath
    let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "./"
    self.folder = folder
    surroundings = folder.dropLast().lastIndex(of: "/").map { String(folder[...$0]) } ?? "/"
    let columns = "SELECT id, count, path, offset, block_size, size, modified FROM files"
    covering = try Statement("\(columns) WHERE id <= ? ORDER BY id DESC LIMIT 1", in: database)
    following = try Statement("\(columns) WHERE id > ? AND id < ? ORDER BY id", in: database)
    insertion = try Statement(
      "INSERT OR REPLACE INTO files(id, count, path, offset, block_size, size, modified) VALUES(?, ?, ?, ?, ?, ?, ?)",
      in: database)
    deletion = try Statement("DELETE FROM files WHERE id = ?", in: database)
  }

  // MARK: Reading

  /// Where a block lies; nil when no file has it.
  func place(of index: UInt64, in area: AreaID) throws -> FiledBlocks? {
    guard index < BlockID.limit else { return nil }
    covering.bind(BlockID.make(area, index), at: 1)
    guard try covering.step() else { return nil }
    defer { covering.reset() }
    guard covering.unsigned(0) >= BlockID.make(area, 0) else { return nil }
    let place = try place(covering)
    return place.blocks.contains(index) ? place : nil
  }

  /// The runs that have blocks of a range, as a whole, ascending.
  func places(_ range: Range<UInt64>, in area: AreaID) throws -> [FiledBlocks] {
    let range = range.clamped(to: 0..<BlockID.limit)
    guard !range.isEmpty else { return [] }
    var found = try place(of: range.lowerBound, in: area).map { [$0] } ?? []
    following.bind(BlockID.make(area, range.lowerBound), at: 1)
    following.bind(BlockID.make(area, 0) + range.upperBound, at: 2)
    defer { following.reset() }
    while try following.step() { found.append(try place(following)) }
    return found
  }

  private func place(_ row: borrowing Statement) throws(StoreError) -> FiledBlocks {
    let (first, count, offset, size) = (
      BlockID.index(row.unsigned(0)), row.unsigned(1), row.unsigned(3), row.unsigned(4)
    )
    let (byteCount, isOverflow) = count.multipliedReportingOverflow(by: size)
    guard !isOverflow, byteCount <= maximumSafeInteger, offset <= maximumSafeInteger, count > 0,
      count <= BlockID.limit - first
    else { throw .corrupt(path: database.path, detail: "the SQLite table \"files\" contains an invalid row") }
    let stamp = row.isNull(5) ? nil : BlockFile.Stamp(byteCount: row.unsigned(5), modified: row.integer(6))
    let name = row.text(2)
    var file = BlockFile(path: path(name), blockByteCount: size, stamp: stamp)
    file.isOwned = FileFolder.owns(name)
    return FiledBlocks(first..<first + count, in: file, at: offset)
  }

  /// The paths of all files that have blocks of any log.
  func paths() throws -> Set<String> { Set(try database.texts("SELECT path FROM files").map(path)) }

  // MARK: Writing

  /// Adds a run of blocks, in place of what was known of them.
  func put(_ new: FiledBlocks, in area: AreaID) throws {
    try remove(new.blocks, in: area)
    var new = new
    if new.blocks.lowerBound > 0, let before = try place(of: new.blocks.lowerBound - 1, in: area),
      let joined = before.joined(with: new)
    {
      try delete(before, in: area)
      new = joined
    }
    if let after = try place(of: new.blocks.upperBound, in: area), let joined = new.joined(with: after) {
      try delete(after, in: area)
      new = joined
    }
    try insert(new, in: area)
  }

  /// Forgets where the blocks of a range lie.
  func remove(_ range: Range<UInt64>, in area: AreaID) throws {
    for place in try places(range, in: area) {
      try delete(place, in: area)
      damaged.remove(place.file.path)
      if place.file.isOwned { released.insert(place.file.path) }
      if let rest = place.part(0..<range.lowerBound) { try insert(rest, in: area) }
      if let rest = place.part(range.upperBound..<BlockID.limit) { try insert(rest, in: area) }
    }
  }

  func takeReleased() -> Set<String> {
    defer { released = [] }
    return released
  }

  private func delete(_ place: FiledBlocks, in area: AreaID) throws {
    deletion.bind(BlockID.make(area, place.blocks.lowerBound), at: 1)
    try deletion.run()
  }

  private func insert(_ place: FiledBlocks, in area: AreaID) throws {
    insertion.bind(BlockID.make(area, place.blocks.lowerBound), at: 1)
    insertion.bind(UInt64(place.blocks.count), at: 2)
    insertion.bind(name(of: place.file.path), at: 3)
    insertion.bind(place.offset, at: 4)
    insertion.bind(place.file.blockByteCount, at: 5)
    if let stamp = place.file.stamp {
      insertion.bind(stamp.byteCount, at: 6)
      insertion.bind(stamp.modified, at: 7)
    } else {
      insertion.bindNull(at: 6)
      insertion.bindNull(at: 7)
    }
    try insertion.run()
  }

  // MARK: Paths

  /// The path of a file as the table has it: relative to the store if the folder around the store has the file.
  private func name(of path: String) -> String {
    if folder != "/", let rest = Self.rest(of: path, after: folder) { return rest }
    if surroundings != "/", let rest = Self.rest(of: path, after: surroundings) { return "../" + rest }
    return path
  }

  /// The absolute path of a file in the table.
  private func path(_ name: String) -> String {
    if name.utf8.first == UInt8(ascii: "/") { return name }
    return Self.rest(of: name, after: "../").map { surroundings + $0 } ?? folder + name
  }

  private static func rest(of path: String, after start: String) -> String? {
    path.utf8.starts(with: start.utf8)
      ? String(decoding: path.utf8.dropFirst(start.utf8.count), as: UTF8.self) : nil
  }
}
