internal import CStatx
import Glibc
import Hypercore
import SystemPackage

/// Gives the unused pages of a database back to the system, without needing any room for it.
///
/// SQLite can only write a smaller copy of the whole database. That is done when the rest is small; otherwise the file
/// keeps its size and gets holes. SQLite never reads the leaves of its list of free pages, nor the rest of a page of
/// that list (sqlite.org/fileformat.html, 1.5), so zeros in them do no harm.
final class FreePages {
  /// The largest copy that is made in memory. Others cannot write during a copy.
  private static let largestCopyByteCount: Int64 = 16 << 20
  private static let patience = Duration.seconds(2)

  private let storage: SQLiteStorage
  private let file: FileDescriptor

  /// - Parameter owner: the connection whose store it is. The work is done on another one.
  init(_ owner: SQLiteStorage) throws {
    storage = try owner.sibling()
    storage.patienceMilliseconds = max(storage.patienceMilliseconds, Int(Self.patience / .milliseconds(1)))
    let path = storage.database.fullPath
    file =
      try owner.files.database
      ?? StoreError.telling("open", path) {
        try FileDescriptor.open(path, .readWrite, options: .closeOnExec)
      }
    owner.files.database = file
  }

  /// The most bytes that the next transaction should write, if the disk is nearly full; nil if it is not.
  ///
  /// On such a disk, this first frees what earlier transactions have deleted, and lets the write-ahead log restart.
  func prepareStep() throws -> UInt64? {
    guard Room.isTight(storage.directory) else { return nil }
    try punch()
    if storage.database.walIndex?.isCopied == false { storage.copyLog(patience: Self.patience) }
    // Pages may be half full, and each goes to the log and then to the database. A running node writes, too.
    return ((Room.free(storage.directory) ?? 0) + Room.taken(by: storage.database.fullPath + "-wal")) / 8
  }

  /// - Returns: false when readers of an earlier state still need the pages, or the file system cannot make holes.
  @discardableResult
  func punch() throws -> Bool {
    let database = storage.database
    guard try database.integer("PRAGMA freelist_count") ?? 0 > 0 else { return true }
    try storage.makeDurable()
    var result = Result<Bool, any Error>.success(false)
    storage.copyLog(patience: Self.patience) {
      result = Result {
        try unusedBytes().allSatisfy { hypertools_punch(file.rawValue, $0.lowerBound, Int64($0.count)) == 0 }
      }
    }
    return try StoreError.telling("read", database.path, result.get)
  }

  /// Empties the write-ahead log. Returns false while readers need it.
  @discardableResult
  func wipeLog() -> Bool { storage.emptyLog(patience: Self.patience) }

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

  /// The parts of the file that hold nothing, from a list of free pages that fits the header.
  private func unusedBytes() throws -> [Range<Int64>] {
    let header = try numbers(at: 0, count: 10)
    let (size, count) = (header[4] >> 16 == 1 ? 1 << 16 : header[4] >> 16, header[9])
    var (leaves, rests, trunk, seen) = ([UInt32](), [Range<Int64>](), header[8], Int64(0))
    while trunk > 1, seen < count {
      let list = try numbers(at: (trunk - 1) * size, count: Int(size) / 4)
      leaves += list.dropFirst(2).prefix(Int(list[1])).map { UInt32($0) }
      // Unless SQLite has erased it, a page of the list ends with what it held before.
      if case let rest = list.dropFirst(2 + Int(list[1])), rest.contains(where: { $0 != 0 }) {
        rests.append(trunk * size - 4 * Int64(rest.count)..<trunk * size)
      }
      (trunk, seen) = (list[0], seen + 1 + list[1])
    }
    guard trunk == 0, seen == count, leaves.allSatisfy({ $0 > 1 }) else { throw damage }
    leaves.sort()
    return leaves.lazy.map { (Int64($0) - 1) * size..<Int64($0) * size }.joiningNeighbours() + rests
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
