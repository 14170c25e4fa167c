import Autobase
import Basics
import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import Registry

/// An estimate of the space that `registry-admin compact --keep-changes 0` would free in a node's store.
///
/// | log | history |
/// |---|---|
/// | that of a writer | the final entries |
/// | the system view | the signed blocks |
/// | the view | the signed blocks whose keys were overwritten or deleted since |
/// | a former view or system view | the rows that it does not share with the present one |
///
/// ``HistorySample`` reads a bounded number of rows of each log, however large the store is.
package struct HistorySize: Sendable, Equatable {
  /// The bytes that a compaction frees.
  package var blocks: UInt64 = 0
  /// The bytes that `--drop-hashes` frees besides. They include the hashes that earlier compactions have left.
  package var hashes: UInt64 = 0

  /// Whether the history is large enough to be mentioned to an operator who has not asked.
  package var isNotable: Bool { blocks + hashes >= 256 << 10 }

  /// How much of the store is history, and what frees that space.
  ///
  /// - Parameter place: words that say where to run the command.
  package func advice(place: String = "") -> String {
    let isMostlyHashes = hashes > blocks
    let amount = "history takes up about \(sizeText(isMostlyHashes ? blocks + hashes : blocks)) of the store"
    return amount + (isMostlyHashes ? ", mostly hashes" : "")
      + ": `registry-admin compact --keep-changes N\(isMostlyHashes ? " --drop-hashes" : "")`\(place) "
      + "deletes all but the last N changes"
  }
}

extension HistorySize {
  /// Measures the store of a node on the calling thread. A running node asks its ``HistoryGauge`` instead.
  ///
  /// - Throws: `LogError` while the node lacks the records of its members.
  package init(of node: RegistryNode) throws {
    let store = node.store
    self = try store.read {
      let viewKey = try node.base.view(RegistryView.name).key
      let finalLengths = try node.base.indexedLengths()
      var total = HistorySize()
      let marked = try store.keysOfLogs(withUserData: UserDataKey.referrer, node.base.key.bytes)
      for key in Set(marked).union(finalLengths.keys) where try store.has(key: key) {
        let log = try store.get(key: key, isReadOnly: true)
        let role: HistorySample.Role
        if let length = finalLengths[key] {
          role = .ordered(length)
        } else if key == viewKey {
          role = .view
        } else if key == node.base.systemKey {
          role = .ordered(log.length)
        } else if try log.userData(UserDataKey.view) != nil {
          role = .former
        } else {
          continue
        }
        var sample = HistorySample(of: log, in: store, role)
        let part = try sample.estimate()
        total.blocks += part.blocks
        total.hashes += part.hashes
      }
      let used = try store.usedByteCount()
      total.blocks = min(total.blocks, used)
      total.hashes = min(total.hashes, used - total.blocks)
      return total
    }
  }
}
