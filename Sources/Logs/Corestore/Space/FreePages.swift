internal import CStatx
import Glibc
import Hypercore
import SystemPackage

/// Gives the unused pages of a database back to the system, without needing any room for it.
///
/// SQLite can only write a smaller copy of the whole database. That is done when the rest is small; otherwise the file
/// keeps its size and gets holes. SQLite never reads the leaves of its list of free pages (sqlite.org/fileformat.html,
/// 1.5), so zeros in them do no harm.
final class FreePages {
  /// The largest copy that is made in memory. Others cannot write during a copy.
  private static let largestCopyByteCount: Int64 = 16 << 20
  private static let patience = Duration.seconds(2)

  private let storage: SQLiteStorage
  private let file: FileDescriptor

  /// - Parameter owner: the connection whose store it is. The work is done on another one.
  init(_ owner: SQLiteStorage) throws {
    storage = try owner.sibling()
    let path = storage.database.fullPath
    file =
      try owner.files.database
      ?? StoreError.telling("open", path) {
        try FileDescriptor.open(path, .readWrite, options: .closeOnExec)
      }
    owner.files.database = file
  }

  /// - Returns: false when readers of an earlier state still need the pages, or the file system cannot make holes.
  func punch() throws -> Bool {
    let database = storage.database
    guard try database.integer("PRAGMA freelist_count") ?? 0 > 0 else { return true }
    try storage.makeDurable()
    storage.copyLog(patience: Self.patience)
    guard let index = database.walIndex, database.lock(.writer, until: .now + Self.patience) else { return false }
    defer { database.unlock(.writer) }
    // Then the file alone is the newest state, on disk, and no reader has an earlier one.
    guard index.length == 0 || index.isCopied, !database.hasLostPages else { return false }
    return try StoreError.telling("read", database.path) {
      let header = try numbers(at: 0, count: 10)
      let size = header[4] >> 16 == 1 ? 1 << 16 : header[4] >> 16
      return try leaves(first: header[8], count: header[9], pageSize: size).allSatisfy {
        hypertools_punch(file.rawValue, ($0.lowerBound - 1) * size, Int64($0.count) * size) == 0
      }
    }
  }

  /// Restarts the write-ahead log, and makes a hole of all that it had before. Does nothing while readers need that.
  ///
  /// - Returns: whether all that it had before is in the database.
  @discardableResult
  func wipeLog() throws -> Bool {
    let database = storage.database
    storage.copyLog(patience: Self.patience)
    let isCopied = database.walIndex.map { $0.length == 0 || $0.isCopied } == true
    // Any commit restarts a log that was copied.
    try StoreContext(storage).write {
      try database.execute("PRAGMA application_id = \(database.integer("PRAGMA application_id") ?? 0)")
    }
    guard let index = database.walIndex, let size = try database.integer("PRAGMA page_size"),
      database.lock(.writer, until: .now + Self.patience)
    else { return false }
    defer { database.unlock(.writer) }
    guard index.length > 0 else { return false }
    // Otherwise a power cut could leave the old header with only the first of its frames, which would undo later ones.
    try database.syncLog()
    try StoreError.telling("write", database.path) {
      // SQLite has no locks on this file that closing it would drop.
      let log = try FileDescriptor.open(database.fullPath + "-wal", .readWrite, options: .closeOnExec)
      try log.closeAfter {
        let (used, end) = (32 + Int64(index.length) * (24 + size), try log.seek(offset: 0, from: .end))
        if end > used { _ = hypertools_punch(log.rawValue, used, end - used) }
      }
    }
    return isCopied
  }

  /// Makes the file itself smaller, if that is cheap.
  ///
  /// - Parameter isWanted: whether the operator has asked for it, so that it may take longer and gain less.
  /// - Returns: whether it did.
  func shrink(isWanted: Bool = false) throws -> Bool {
    let database = storage.database
    func number(_ name: String) throws -> Int64 { try database.integer("PRAGMA \(name)") ?? 0 }
    let (free, size) = (try number("freelist_count"), try number("page_size"))
    let rest = try (number("page_count") - free) * size
    guard isWanted || free * size > rest, rest <= Self.largestCopyByteCount * (isWanted ? 16 : 1),
      Room.free(database.fullPath) ?? 0 > 3 * rest
    else { return false }
    if rest > Self.largestCopyByteCount {
      // Not in /tmp, which may be memory. This sets the folder for the whole process, which has no other temporary files.
      let folder = storage.directory.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "''")
      try database.execute("PRAGMA temp_store = FILE; PRAGMA temp_store_directory = '\(folder)'")
    }
    guard (try? database.execute("VACUUM")) != nil else { return false }
    storage.copyLog(patience: Self.patience)
    return database.walIndex?.isCopied == true
  }

  /// The runs of free pages that hold nothing, from a list that fits the header.
  private func leaves(first: Int64, count: Int64, pageSize: Int64) throws -> [Range<Int64>] {
    var (pages, trunk, seen) = ([UInt32](), first, Int64(0))
    while trunk != 0, seen < count {
      let list = try numbers(at: (trunk - 1) * pageSize, count: Int(pageSize) / 4)
      pages += list.dropFirst(2).prefix(Int(list[1])).map { UInt32($0) }
      (trunk, seen) = (list[0], seen + 1 + list[1])
    }
    guard trunk == 0, seen == count, pages.allSatisfy({ $0 > 1 }) else { throw damage }
    pages.sort()
    return pages.lazy.map { Int64($0)..<Int64($0) + 1 }.joiningNeighbours()
  }

  /// Numbers of four bytes, the highest first.
  private func numbers(at offset: Int64, count: Int) throws -> [Int64] {
    let bytes = try file.bytes(4 * count, from: UInt64(offset))
    guard bytes.count == 4 * count else { throw damage }
    return (0..<count).map { bytes[4 * $0..<4 * $0 + 4].reduce(0) { $0 << 8 | Int64($1) } }
  }

  private var damage: StoreError {
    .corrupt(path: storage.database.path, detail: "its list of free pages is not valid")
  }
}

extension Sequence {
  /// The same ranges, with those joined that follow each other without a gap.
  package func joiningNeighbours<Bound>() -> [Range<Bound>] where Element == Range<Bound> {
    reduce(into: []) { joined, range in
      if let last = joined.last, last.upperBound == range.lowerBound {
        joined[joined.count - 1] = last.lowerBound..<range.upperBound
      } else {
        joined.append(range)
      }
    }
  }
}
