import Autobase
package import Definitions
package import HyperDB
import HypercoreCrypto
package import JSON

extension RegistryNode {
  /// Changes of the view as JSON, each with the node that wrote it, as far as the store knows that.
  package func jsonWithWriters(_ changes: [ChangeIterator.Change], in definition: Definition) throws -> [JSON] {
    guard !changes.isEmpty else { return [] }
    let (names, source) = (try StoredNodeNames.all(of: self), try ChangeSource(self))
    var search = BatchSearch(base)
    return try changes.map { change in
      var object = try change.json(in: definition).object ?? JSONObject()
      if let writer = try? search.batch(ofBlock: change.sequence)?.lastEntry.key {
        object["writer"] = .string(KeyIdentifier.encode(writer))
        if let name = names[writer] { object["nodeName"] = .string(name) }
      }
      if source.isRepeat(change.sequence) { object["unchanged"] = true }
      return .object(object)
    }
  }
}
