import Corestore
import Hyperbee
import Registry

extension RegistryNode {
  /// How much of the store is history; nil for a store in memory, and while that is not known.
  ///
  /// - Parameter patience: how long a node that can write waits for its ``HistoryGauge``. A reader measures by itself.
  package func historySize(patience: Duration = .milliseconds(200)) -> HistorySize? {
    guard let directory else { return nil }
    // The figure is only advice, and a node that still fetches its state has none.
    if store.isReadOnly { return try? HistorySize(of: self) }
    return historyGauge.size(of: self, in: directory, patience: patience)
  }

  /// What a caller can do whose write is refused because the disk is full.
  package func remedyForFullDisk() -> String {
    // The advice must not fail, and a view that cannot be read has no models to delete.
    let hasModels = (try? records.bee.peek(VersionTable.range)) != nil
    let others = (hasModels ? "delete or prune models, or " : "") + "give the node more space"
    let size = historySize(patience: .seconds(1))
    let history = Self.adviceForCallers(size)
    return size?.isNotable == false ? "\(others); \(history)" : "\(history); or \(others)"
  }

  /// Adds the size of the history to a failure of the store that a full disk has caused.
  package func advising(_ failure: RegistryFailure) -> RegistryFailure {
    guard case .store(let text, let remedy?, let isDamaged) = failure, remedy == StoreError.diskFull(path: "").remedy,
      let size = historySize(patience: .seconds(1)), size.isNotable
    else { return failure }
    return .store(text, remedy: "\(remedy); \(Self.adviceForCallers(size))", isDamaged: isDamaged)
  }

  private static func adviceForCallers(_ size: HistorySize?) -> String {
    size?.advice(place: " on that node")
      ?? "`registry-admin compact --keep-changes N` on that node deletes the history before the last N changes"
  }
}
