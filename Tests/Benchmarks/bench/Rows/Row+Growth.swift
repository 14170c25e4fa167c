import Corestore
import Hypercore

extension Row {
  /// What happens to a figure when a log is ten times as long. The limit is the shorter log, so 1 means that the figure
  /// does not depend on the length.
  static let growth = [10_000, 100_000].flatMap { count in
    let name = "\(count / 1000)k"
    return [
      Row(
        name: "growth-append-\(name)", title: "append one by one after \(10 * count) blocks, --sync normal",
        limit: "the same after \(count) blocks"
      ) { workspace in
        let (short, long) = (try GrownLog(workspace, count), try GrownLog(workspace, 10 * count))
        return Pair(ours: { try long.append(workspace.budget) }, limit: { try short.append(workspace.budget) })
      },
      Row(
        name: "growth-get-\(name)", title: "get at random among \(10 * count) blocks, each call alone",
        limit: "the same among \(count) blocks"
      ) { workspace in
        let (short, long) = (try GrownLog(workspace, count), try GrownLog(workspace, 10 * count))
        return Pair(ours: { try long.get(workspace.budget) }, limit: { try short.get(workspace.budget) })
      },
    ]
  }
}

/// A log of some length, of blocks of 100 B.
private final class GrownLog {
  private let store: Corestore
  private let log: Hypercore
  private let indexes: Indexes
  private let block = [UInt8](repeating: 0x61, count: 100)

  init(_ workspace: Workspace, _ count: Int) throws {
    store = try Corestore(directory: workspace.fresh("store"), options: StoreOptions(durability: .normal))
    log = try store.get(name: "log")
    indexes = Indexes(count, isRandom: true)
    for _ in 0..<count / 10_000 { try log.append(Array(repeating: block, count: 10_000)) }
  }

  func append(_ budget: Double) throws -> Sample { try repeated(for: budget) { try log.append(block: block) } }

  func get(_ budget: Double) throws -> Sample {
    try repeated(for: budget, step: 256) {
      for _ in 0..<256 { keep(try log.block(at: UInt64(indexes.next()))) }
    }
  }
}
