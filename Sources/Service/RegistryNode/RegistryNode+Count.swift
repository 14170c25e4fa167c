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

  /// The same; nil while the running node is still counting a large part of the view in slices.
  package func entryCountAtOnce() throws -> Int? {
    let counted = try store.read { try EntryCount(storedWith: viewLog())?.length ?? 0 }
    return try base.view(RegistryView.name).signedLength > counted + 65_536 ? nil : entryCount()
  }

  func viewLog() throws -> Hypercore {
    try store.get(key: base.view(RegistryView.name).key, isReadOnly: store.isReadOnly)
  }
}
