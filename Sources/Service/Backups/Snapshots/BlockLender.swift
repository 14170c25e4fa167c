import Basics
import ByteCoding
import Corestore
import Hypercore
import Models
import Registry
import RegistryClient
import RegistryNode

/// Has the running node fetch blocks into its store for a moment. The node has the connections to its peers, and the
/// permission to read from them.
final class BlockLender {
  /// The most that a caller should ask for at once, since the node's disk may be small.
  static let windowByteCount: UInt64 = 16 << 20

  private let directory: String
  private let reporter: any BackupReporter
  /// Nil if no node runs.
  private var client: NodeClient?
  /// The store of a node without `--drives`, which never deletes what it has fetched.
  private var unswept: Corestore?
  /// The fetched blocks that are still to be deleted from that store, by the key of their log.
  private var fetched: [Fixed32: [Range<UInt64>]] = [:]
  /// The drives whose lists of files that store had no block of. Each lease needs its list, so they are deleted last.
  private var lists: Set<Fixed32> = []
  private var hasFetched = false

  init(directory: String, _ reporter: any BackupReporter) throws {
    self.reporter = reporter
    let member = try StoreMember(directory: directory)
    (self.directory, client) = (directory, member.isRunning ? try? member.client(timeoutMilliseconds: 60_000) : nil)
    do { _ = try client?.call(NodeMethod.holdVersion.rawValue, [0]) } catch {
      guard (error as? NodeClient.Refusal)?.code == .noDrives else { return }
      do { unswept = try Corestore(directory: directory, options: StoreOptions(create: false)) } catch StoreError
        .diskFull
      {
        // The snapshot still saves the records, and says what it lacks.
        client = nil
      }
    }
  }

  /// Ends the lease, and warns of fetched blocks that stay in the node's store. The snapshot is sound all the same.
  func finish() {
    _ = try? client?.call(NodeMethod.lendBlocks.rawValue)
    do {
      guard let unswept, hasFetched else { return }
      for key in lists { fetched[key] = try [0..<unswept.get(key: key).length] }
      try freeFetched()
      // All fetched blocks have passed through the write-ahead log, which keeps its size.
      _ = try unswept.releaseSpace(mayTakeLong: false)
    } catch {
      let count = fetched.values.joined().reduce(0) { $0 + $1.count }
      reporter.warning(
        "the node downloaded data only for this backup, and could not delete it "
          + "afterwards (up to \(counted(count, "block"))): \(error)")
    }
  }

  private func freeFetched() throws {
    guard let unswept else { return }
    for (key, blocks) in fetched {
      try unswept.free(blocks, of: unswept.get(key: key))
      fetched[key] = nil
    }
  }

  /// Calls `take` until it finds what it needs in the node's store, and returns whether it has.
  ///
  /// - Parameter blocks: of the log `contents`; none for the drive's list of files.
  func borrow(
    _ blocks: [Range<UInt64>] = [], of drive: Fixed32, contents: Fixed32? = nil, take: () throws -> Bool
  ) throws -> Bool {
    if try take() { return true }
    guard let client else { return false }
    let log: Hypercore?
    do {
      if let list = try unswept?.get(key: drive), try list.storedBlockIndexes(in: 0..<list.length, limit: 1).isEmpty {
        lists.insert(drive)
      }
      log = try contents.flatMap { try unswept?.get(key: $0) }
    } catch StoreError.diskFull { return false }
    hasFetched = true
    let absent = try blocks.joined().filter { try log?.has($0) == false }.sorted().map { $0..<$0 + 1 }
    if let log { fetched[log.key, default: []] += absent.joiningNeighbours() }
    // After a failure, the next call tries again, and at last ``finish()``.
    defer { try? freeFetched() }
    let watcher = StoreWatcher(directory: directory)
    // The node gives up after two silent seconds, which a busy peer can exceed.
    var failures = 0
    for _ in 0..<100 where failures < 4 {
      let lease = ReadThroughClient(drive, nodes: [{ client }])
      let isReady = lease.lend(blocks) != nil
      if try take() { return true }
      if isReady {
        // The node reports the list that it has as ready, and hears of a longer one afterward.
        _ = watcher.wait(timeoutMilliseconds: 200)
      } else {
        failures += 1
        _ = try? client.call(NodeMethod.lendBlocks.rawValue)
      }
    }
    return false
  }
}
