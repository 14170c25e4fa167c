import Glibc
import Hypercore

/// A copy of a store's database, and the files of the store's folder that this copy needs.
///
/// Each file either stays in ``files``, to be carried beside the copy, or its blocks are moved into the copy. Rows of
/// all other files are dropped. Call ``finish()`` before the copy is used.
package final class Snapshot {
  /// Sorted by name.
  package private(set) var files: [PinnedFile] = []
  /// The blocks that the store should have in files, and the copy lacks.
  package private(set) var damage: [LogAudit] = []
  private let path: String
  private let storage: SQLiteStorage

  /// How often the copy is made again, because files were freed between its moment and its end.
  private static let attempts = 5

  /// - Parameter isSalvage: whether to copy what can be read of a database with damaged pages.
  package init(of store: Corestore, to path: String, isSalvage: Bool = false) throws {
    guard let storage = store.context.storage as? SQLiteStorage else {
      throw StoreError.system(path: "memory", operation: "copy", detail: "a store in memory has no file")
    }
    (self.path, self.storage) = (path, storage)
    for _ in 0..<Self.attempts {
      if isSalvage {
        damage = try Salvage(of: storage.database.path, to: path).run()
      } else {
        try store.vacuum(storage, into: path)
      }
      if try pinFiles(of: store) { return }
      files = []
      truncate(path, 0)
    }
    throw StoreUnavailable.changed(storage.directory)
  }

  /// Returns false when a file is gone because the store no longer needs it.
  private func pinFiles(of store: Corestore) throws -> Bool {
    let copy = try open()
    guard try Self.hasTable(copy) else { return true }
    let folder = try store.fileFolder()
    let rows = try Statement("SELECT path, max(size) FROM files WHERE size >= 0 GROUP BY path ORDER BY path", in: copy)
    while try rows.step() {
      guard let file = PinnedFile(rows.text(0), byteCount: rows.unsigned(1), in: folder) else { continue }
      files.append(file)
      let holds = files.count <= sysconf(Int32(_SC_OPEN_MAX)) / 2
      if try file.find(holding: holds) { continue }
      // A damaged table cannot tell, and the file then counts as lost.
      let named = try? store.read { try storage.fileTable()?.paths() ?? [] }
      if try !file.find(holding: holds), named?.contains(file.path) == false { return false }
    }
    return true
  }

  /// Moves the blocks of a file into the copy, as far as they have their hashes. The others are added to ``damage``.
  ///
  /// - Parameter isSalvage: whether the sound blocks of a damaged file are worth their space.
  package func absorb(_ file: PinnedFile, isSalvage: Bool) throws {
    let copy = try open()
    let mover = BlockMover(file: file, database: copy)
    try copy.execute("BEGIN")
    var lost = try isSalvage ? [] : mover.run(isDryRun: true)
    if lost.isEmpty { lost = try mover.run(isDryRun: false) }
    damage += lost
    try copy.execute("DELETE FROM files WHERE path = '\(file.name)'; COMMIT")
    files.removeAll { $0 === file }
  }

  /// Gives the copy the oldest format that holds it. Removes the recorded place, because a store made from the copy is
  /// another file.
  package func finish() throws {
    let copy = try open()
    try copy.execute("DELETE FROM meta WHERE key = 'place'")
    guard !files.isEmpty else {
      return try copy.execute("DROP TABLE IF EXISTS files; PRAGMA user_version = \(Schema.version)")
    }
    let kept = Set(files.map(\.name))
    try copy.execute("BEGIN; DELETE FROM files WHERE size IS NULL")
    let deletion = try Statement("DELETE FROM files WHERE path = ?", in: copy)
    for name in try copy.texts("SELECT DISTINCT path FROM files") where !kept.contains(name) {
      deletion.bind(name, at: 1)
      try deletion.run()
    }
    try copy.execute("PRAGMA user_version = \(Schema.versionWithFolder); COMMIT")
  }

  /// The files that the database in a folder needs, with their sizes.
  package static func neededFiles(in directory: String) throws -> [String: UInt64] {
    let database = try Database(path: directory + "/" + SQLiteStorage.fileName, mode: .read, busyTimeoutMilliseconds: 0)
    guard try hasTable(database) else { return [:] }
    let rows = try Statement("SELECT path, max(size) FROM files GROUP BY path", in: database)
    var needed: [String: UInt64] = [:]
    while try rows.step() { needed[rows.text(0)] = rows.unsigned(1) }
    return needed
  }

  static func hasTable(_ database: Database) throws(StoreError) -> Bool {
    try database.integer("SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name = 'files'") == 1
  }

  private func open() throws -> Database {
    let copy = try Database(
      path: path, mode: .write, busyTimeoutMilliseconds: 0, fileSystem: storage.database.fileSystem)
    try copy.execute("PRAGMA synchronous = OFF; PRAGMA secure_delete = ON")
    return copy
  }
}

extension Corestore {
  fileprivate func vacuum(_ storage: SQLiteStorage, into path: String) throws {
    let quoted = Database.fileName(path).split(separator: "'", omittingEmptySubsequences: false).joined(separator: "''")
    try storage.joinWriters()
    // VACUUM INTO writes only to the new file, but query_only forbids that too.
    if isReadOnly { try storage.database.execute("PRAGMA query_only = 0") }
    defer { if isReadOnly { try? storage.database.execute("PRAGMA query_only = 1") } }
    // The copy passes each page once. With the usual cache, a third of its time would go to getting memory for those pages.
    let cacheSize = try storage.database.integer("PRAGMA cache_size") ?? 0
    try storage.database.execute("PRAGMA cache_size = -512")
    // A connection that keeps the small cache is only slower.
    defer { try? storage.database.execute("PRAGMA cache_size = \(cacheSize)") }
    SQLiteStorage.makePrivateFile(path)
    try storage.database.execute("VACUUM INTO '\(quoted)'")
    try storage.checkStillness()
  }
}
