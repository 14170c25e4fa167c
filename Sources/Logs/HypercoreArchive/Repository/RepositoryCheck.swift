internal import ByteCoding

/// Reads the snapshots and files of a repository back, and sets damaged files aside for the next backup to replace.
package struct RepositoryCheck {
  /// Which part to read: so much, in the order of names, from behind one name on and round to the start.
  package struct Part {
    /// A check each day reads everything within so many days.
    private static let dayCount: UInt64 = 30
    private static let leastByteCount: UInt64 = 1 << 30

    package let after: String

    package init(after: String) { self.after = after }

    /// - Parameter sizes: of all snapshots and files, by their names.
    package func names(among sizes: [String: UInt64]) -> [String] {
      let (all, total) = (sizes.keys.sorted(), sizes.values.reduce(UInt128(0)) { $0 + UInt128($1) })
      var rest = max(Self.leastByteCount, UInt64(clamping: total) / Self.dayCount + 1)
      return (all.filter { $0 > after } + all.filter { $0 <= after }).prefix { name in
        exchange(&rest, with: rest - min(rest, sizes[name] ?? 0)) > 0
      }
    }
  }

  /// All snapshots, with the damage that is known now.
  package private(set) var snapshots: [StoredSnapshot]
  /// The files of the part that are missing or damaged.
  package private(set) var lostFiles: [LargeFile] = []
  /// The name that was read last.
  package private(set) var end = ""

  /// - Parameters:
  ///   - part: nil to read everything.
  ///   - progress: gets the number of bytes of each piece of a file.
  package init(_ repository: Repository, part: Part? = nil, progress: (Int) -> Void = { _ in }) throws {
    snapshots = try repository.snapshots()
    let files = Dictionary(snapshots.flatMap(\.sharedFiles).map { ($0.name, $0) }) { first, _ in first }
    let positions = Dictionary(snapshots.indices.map { (snapshots[$0].name, $0) }) { first, _ in first }
    let sizes = files.mapValues(\.size).merging(positions.mapValues { snapshots[$0].size }) { first, _ in first }
    for name in part?.names(among: sizes) ?? sizes.keys.sorted() {
      end = name
      if let position = positions[name] { snapshots[position].check() }
      guard let file = files[name], try !file.read(in: repository, { progress($0.count) }) else { continue }
      repository.setAside(file)
      lostFiles.append(file)
    }
    for position in snapshots.indices { snapshots[position].noteLoss(of: Set(lostFiles)) }
  }
}
