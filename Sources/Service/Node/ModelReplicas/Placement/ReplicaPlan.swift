import ByteCoding
import Registry

/// Which versions a node keeps, and in which order it fetches them.
///
/// First come the copies that it has and that the majority needs, whatever the limit. Then come the versions that are
/// short of copies, then the others, each kind with the newest first, as far as they fit. Equal files count once.
struct ReplicaPlan {
  private(set) var order: [(key: VersionCatalog.Key, drive: Fixed32)] = []
  private(set) var ids: Set<VersionID> = []
  private(set) var byteCount: UInt64 = 0

  init() {}

  /// - Parameter evicted: versions to treat as not fitting, regardless of the limit.
  init(
    _ items: some Sequence<VersionCatalog.Item>, own: Fixed32?, _ holders: ReplicaHolders, limit: UInt64?,
    without evicted: Set<VersionID>
  ) {
    func rank(_ item: VersionCatalog.Item) -> Int {
      guard holders.count(item.standing, without: own) < holders.needed else { return 2 }
      return item.standing.holders.contains { $0 == own } ? 0 : 1
    }
    let ranked = items.map { (rank: rank($0), item: $0) }.sorted {
      ($0.rank, $1.item.version.time, $0.item.key) < ($1.rank, $0.item.version.time, $1.item.key)
    }
    var counted: Set<Int> = []
    for (rank, item) in ranked {
      let new = Dictionary(item.sizes.filter { !counted.contains($0.hash) }) { first, _ in first }
      let total = new.values.reduce(byteCount) { min($0 + $1, 1 << 62) }
      guard rank == 0 || total <= limit ?? .max && !evicted.contains(item.key.id) else { continue }
      counted.formUnion(new.keys)
      byteCount = total
      order.append((item.key, item.version.drive))
      ids.insert(item.key.id)
    }
  }
}
