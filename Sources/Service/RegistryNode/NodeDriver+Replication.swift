import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Replication

/// Replicates the logs that the base reads, on all connections.
extension NodeDriver {
  /// Starts and stops the replication of logs as the base asks for it.
  ///
  /// - Returns: false when another process was writing to the store, so that the caller tries again soon.
  func replicate() -> Bool {
    let cores = node.base.wantedCores
    guard cores != wanted else { return true }
    var active: Set<Fixed32> = []
    var (isComplete, isPostponed) = (true, false)
    for core in cores where core.isActive {
      active.insert(core.key)
      do { try replicate(core) } catch let error as StoreError where error.category == .temporary {
        (isComplete, isPostponed) = (false, true)
      } catch {
        isComplete = false
        note(RegistryFailure(error))
      }
    }
    for core in wanted where core.isActive && !active.contains(core.key) {
      replicator.deactivate(discoveryKey(of: core.key))
    }
    // Leave out logs that could not be opened, so that the next change tries them again.
    wanted = isComplete ? cores : cores.filter { replicator.isActive(discoveryKey(of: $0.key)) }
    replicator.flush()
    // Commands in other processes look up in the store which operations a new member knows.
    keepCards()
    return !isPostponed
  }

  /// Whether the node is fetching blocks of views that the base could not read.
  public var isFetching: Bool { !fetching.isEmpty }

  /// Requests the blocks of views that the base could not read, before all other blocks.
  func fetchMissing() {
    for (view, blocks) in node.base.missingBlocks {
      guard let key = wanted.first(where: { $0.role == .view(view) })?.key,
        let core = replicator.core(discoveryKey(of: key))
      else { continue }
      for index in blocks {
        guard (try? core.log.has(index)) == false,
          fetching.insert(FetchedBlock(core: key, index: index)).inserted
        else { continue }
        core.get(index) { [unowned self] _ in
          fetching.remove(FetchedBlock(core: key, index: index))
          didStore()
        }
        replicator.touch(core.log.discoveryKey)
      }
    }
    replicator.flush()
  }

  private func replicate(_ core: WantedCore) throws {
    let known = replicator.core(discoveryKey(of: core.key))
    let log = try known?.log ?? node.store.get(key: core.key)
    let replication = replicator.activate(log, policy: core.download.policy)
    if replication.onChange == nil {
      replication.onChange = { [unowned self] in didStore() }
    }
  }
}

struct FetchedBlock: Hashable {
  let core: Fixed32
  let index: UInt64
}

extension WantedCore.Download {
  fileprivate var policy: DownloadPolicy {
    switch self {
    case .nothing: .none
    case .head(let blocks): blocks.isEmpty ? .head : .ranges(blocks)
    case .everything: .everything
    }
  }
}
