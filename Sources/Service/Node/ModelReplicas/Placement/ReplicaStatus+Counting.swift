import ByteCoding
import NodeCore
import Registry

extension ReplicaStatus {
  init(_ catalog: VersionCatalog, _ replicas: LocalReplicas, _ holders: ReplicaHolders?, failure: String?) {
    self.init()
    (versionCount, keptCount) = (catalog.items.count, replicas.keptVersions.count)
    let short = catalog.items.values.compactMap { item in
      item.standing.isFinished && holders?.isShort(item.standing) == true
        ? (holders?.count(item.standing) ?? 0, item.key) : nil
    }
    shortCount = short.count
    func others(_ count: Int) -> String { count > 1 ? ", and \(count - 1) more" : "" }
    if let (count, key) = short.min(by: <), let holders {
      let advice = "members keep one if they run with --drives and have room"
      waits.append(
        NodeWait(
          .copies,
          "more replicas of \(key.text), which has \(count) of \(holders.needed)\(others(short.count)): \(advice)"))
    }
    // An unversioned drive that no peer has is not reported as a wait.
    let open = replicas.queue.unfinished.compactMap { task -> String? in
      switch replicas.queue[task.goal].state {
      case .failed(let cause): "\(task.text), but \(cause)"
      case .lacking where task.goal != .head(task.drive): task.text
      default: nil
      }
    }
    if let first = open.first { waits.append(NodeWait(.files, "the files of " + first + others(open.count))) }
    if let failure { waits.append(NodeWait(.files, "the next attempt to update its replicas: \(failure)")) }
  }
}
