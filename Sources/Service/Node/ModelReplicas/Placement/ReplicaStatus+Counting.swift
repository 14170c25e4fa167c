import ByteCoding
import NodeCore
import Registry

extension ReplicaStatus {
  init(
    _ catalog: VersionCatalog, _ replicas: LocalReplicas, _ holders: ReplicaHolders?, _ fileless: FilelessMembers?,
    failure: String?
  ) {
    self.init()
    (versionCount, keptCount) = (catalog.items.count, replicas.keptVersions.count)
    trashByteCount = replicas.trashByteCount(catalog)
    let short = catalog.items.values.compactMap { item in
      item.standing.isFinished && holders?.isShort(item.standing) == true
        ? (holders?.count(item.standing) ?? 0, item.key) : nil
    }
    shortCount = short.count
    func others(_ count: Int) -> String { count > 1 ? ", and \(count - 1) more" : "" }
    if let (count, key) = short.min(by: <), let holders {
      let advice =
        fileless?.description ?? "a member keeps a replica only if it runs with --drives and has enough disk space"
      waits.append(
        NodeWait(
          .copies,
          "more replicas of \(key.text) (which has \(count) of the "
            + "\(holders.needed) required)\(others(short.count)): \(advice)"))
    }
    // An unversioned drive that no peer has is not reported as a wait.
    let open = replicas.queue.unfinished.compactMap { task -> String? in
      switch replicas.queue[task.goal].state {
      case .failed(let cause): "\(task.text), but \(replicas.explained(cause, catalog))"
      case .lacking where task.goal != .head(task.drive): task.text
      default: nil
      }
    }
    if let first = open.first { waits.append(NodeWait(.files, "the files of " + first + others(open.count))) }
    if let failure { waits.append(NodeWait(.files, "the next attempt to update its replicas: \(failure)")) }
  }
}

extension LocalReplicas {
  /// The most that emptying the trash frees here. It is exact at a node that keeps all versions.
  fileprivate func trashByteCount(_ catalog: VersionCatalog) -> UInt64 {
    guard catalog.contents.trashByteCount > 0 else { return 0 }
    let kept = catalog.items.values.filter { $0.key.isInTrash && queue[.version($0.key.id)].state == .complete }
    return min(catalog.contents.trashByteCount, kept.reduce(0) { min($0 + $1.byteCount, 1 << 62) })
  }

  /// The cause of a failed fetch, and for a full disk what the trash takes.
  func explained(_ cause: String, _ catalog: VersionCatalog) -> String {
    cause + (cause.hasPrefix(FetchJob.lackOfRoom) ? StoreSpace.ending(trash: trashByteCount(catalog)) : "")
  }
}
