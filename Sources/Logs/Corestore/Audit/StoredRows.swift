import Hypercore

/// Reads blocks and nodes of a storage that may have damaged pages. Records what cannot be read, and reports it as
/// missing.
final class StoredRows {
  /// The most records in ``unreadable``.
  private static let limit = 100

  let storage: any Storage
  private(set) var unreadable: [LogAudit.Damage] = []

  init(_ storage: any Storage) { self.storage = storage }

  /// Returns the result of `body`, or nil when the data is damaged.
  func told<R>(_ block: UInt64?, _ body: () throws -> R) throws -> R? {
    do { return try body() } catch StoreError.corrupt(_, let detail) {
      let range = block.map { $0..<$0 + 1 }
      guard unreadable.count < Self.limit, !unreadable.contains(where: { $0.blocks == range }) else { return nil }
      let subject = block.map { "block \($0)" } ?? "a part of the log"
      unreadable.append(.init(blocks: range, text: "\(subject) cannot be read: \(detail)"))
      return nil
    }
  }

  /// Finds the subtrees without damage, in one pass over the rows of an area. Finds none in a storage without an SQLite
  /// file.
  func scan(_ area: Area, _ onBlocks: (UInt64) -> Void) throws -> SubtreeScan {
    let start = min(area.dependency?.length ?? 0, area.head.length)
    var scan = SubtreeScan(from: start)
    guard let storage = storage as? SQLiteStorage else { return scan }
    // Rows that the scan cannot read are looked up again one by one.
    _ = try told(nil) { try storage.scan(start..<area.head.length, in: area.id, into: &scan, onBlocks) }
    scan.close()
    return scan
  }

  /// The files in which blocks of an area had other bytes, though the files looked the same.
  func damagedFiles(of area: Area) throws -> [String] {
    guard let damaged = try (storage as? SQLiteStorage)?.fileTable()?.damaged, !damaged.isEmpty else { return [] }
    return try Set(storage.filedBlocks(in: area.id).map(\.file.path)).intersection(damaged).sorted()
  }

  func reader(of area: Area) -> Reader { Reader(rows: self, area: area) }

  /// Reads the blocks and nodes of an area, including those that it shares with others.
  struct Reader: NodeReader {
    let rows: StoredRows
    let area: Area

    func node(at index: UInt64) throws -> TreeNode? {
      let entry = FlatTree.entry(of: index)
      guard let owner = try owner(of: entry) else { return nil }
      return try rows.told(entry) { try rows.storage.node(index, in: owner) } ?? nil
    }

    func block(at index: UInt64) throws -> [UInt8]? {
      guard let owner = try owner(of: index) else { return nil }
      return try rows.told(index) { try rows.storage.block(index, in: owner) } ?? nil
    }

    func hasBlock(at index: UInt64) throws -> Bool {
      guard let owner = try owner(of: index) else { return false }
      return try rows.told(index) { try rows.storage.hasBlock(index, in: owner) } ?? false
    }

    private func owner(of entry: UInt64) throws -> AreaID? {
      var area = area
      // In a damaged table the references may form a cycle.
      for _ in 0..<64 {
        guard let dependency = area.dependency, entry < dependency.length else { return area.id }
        guard let below = try rows.storage.area(dependency.area) else { return nil }
        area = below
      }
      return nil
    }
  }
}

extension Storage {
  /// The default area of a core, which may have moved since its record was read (ADR 57).
  func defaultArea(of record: CoreRecord) throws -> Area? { try area(core(record.id)?.area ?? record.area) }
}
