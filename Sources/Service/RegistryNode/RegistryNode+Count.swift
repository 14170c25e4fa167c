import Autobase
import Corestore
import HyperDB
import Hypercore
import Registry

extension RegistryNode {
  /// The number of entries.
  ///
  /// - Throws: `LogError` while blocks of the view are missing.
  public func entryCount() throws -> Int {
    try store.read { try EntryCount.count(view.database, from: EntryCount(storedWith: viewLog())) }
  }

  func viewLog() throws -> Hypercore {
    try store.get(key: base.view(RegistryView.name).key, isReadOnly: store.isReadOnly)
  }
}
