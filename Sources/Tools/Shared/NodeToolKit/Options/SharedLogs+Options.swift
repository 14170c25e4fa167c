package import Corestore
import HypercoreCrypto
package import RegistryNode
package import StoreToolKit

extension SharedLogs {
  /// The logs given with `--share`. A log given by its key need not be stored yet.
  ///
  /// - Throws: when no stored log has a given name.
  package init(_ references: [LogReference], in store: Corestore) throws {
    // `all` shares every log. To share a log named `all`, write `/all`.
    if references.contains(where: { $0.text == "all" }) {
      self = .all
    } else {
      self = .some(Set(try references.map { try discoveryKey(of: $0.key(in: store)) }))
    }
  }
}
