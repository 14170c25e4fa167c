import Autobase
import ByteCoding
import HypercoreCrypto
import ToolKit

enum KnownIndexers {
  case known([IndexerEpoch])
  /// Classic inputs have no indexers.
  case nobody
  /// The logs do not tell, so no position may be called final.
  case unknown

  init(_ epochs: [IndexerEpoch]?) { self = epochs.map { .known($0) } ?? .unknown }

  /// The indexers given with `--indexer`. Warns about keys that belong to none of the logs: their votes are missing,
  /// and a majority may need them.
  ///
  /// - Parameter writers: the writers whose logs are ordered.
  static func named(_ arguments: [KeyArgument], among writers: [Fixed32]) -> KnownIndexers {
    var keys: [Fixed32] = []
    for key in arguments.map(\.key) where !keys.contains(key) {
      keys.append(key)
      guard !writers.contains(key) else { continue }
      let name = KeyIdentifier.encode(key)
      Messages.warning("--indexer \(name): the log of this writer is missing, and so are its votes")
    }
    return .known([IndexerEpoch(indexers: keys)])
  }

  var epochs: [IndexerEpoch] { if case .known(let epochs) = self { epochs } else { [IndexerEpoch(indexers: [])] } }

  var isUnknown: Bool { if case .unknown = self { true } else { false } }

  func warn() {
    guard isUnknown else { return }
    Messages.warning("these logs do not name the indexers of their base: no place is shown as final")
    Messages.hint("name each with --indexer KEY; `ab-linearize status` lists them where the base is stored")
  }
}
