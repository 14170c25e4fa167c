package import Corestore
import RegistryNode
import StoreToolKit
package import ToolKit

extension StoreLocation {
  /// Reads from a store that may not exist yet. Any other failure to open the store is thrown, so that no caller takes a full
  /// disk, damage or a newer format for an empty store.
  ///
  /// - Parameter mayChange: whether a store that no reader can open may give up its reserve of space, and be opened for writing.
  /// - Returns: nil if there is no store, or the store has no database.
  package func readDatabase<Result>(mayChange: Bool = true, _ body: (Corestore) throws -> Result) throws -> Result? {
    func read() throws -> Result? {
      let store = try open(isReadOnly: true)
      return try store.read { try RegistryNode.baseKey(in: store) == nil ? nil : try body(store) }
    }
    do { return try read() } catch StoreError.missing {
      return nil
    } catch is StoreError where mayChange {
      Room(store: try resolve().path).useReserve()
      return try withExtendedLifetime(try open(), read)
    }
  }

  package func hasDatabase() throws -> Bool { try readDatabase { _ in true } ?? false }
}
