import Corestore
import Hypercore
import Hyperdrive
import StoreToolKit
import ToolKit

extension StoreLocation {
  /// Opens the store to read drives in it.
  func openDrives() throws -> Corestore {
    do { return try open(isReadOnly: true) } catch StoreError.missing(let path) {
      throw ToolError.missingStore(
        path,
        hint:
          "to create a store, run \(here: "hc-drive create NAME"), or download a drive with "
          + "--peer; to use another store, pass --store or set HYPERTOOLS_STORE")
    }
  }
}

extension Corestore {
  /// The lists of files of all drives, and the names that users gave to those made here.
  func drives() throws -> [(name: String?, log: Hypercore)] {
    let names = try LogNames(self)
    return try cores().compactMap { record in
      let log = try get(key: record.key, isReadOnly: true)
      guard try Drive.isDrive(log, in: self) else { return nil }
      let suffix = Array("/db".utf8)
      guard let name = names[record.key], name.utf8.suffix(suffix.count).elementsEqual(suffix) else {
        return (nil, log)
      }
      return (String(decoding: name.utf8.dropLast(suffix.count), as: UTF8.self), log)
    }
  }
}
