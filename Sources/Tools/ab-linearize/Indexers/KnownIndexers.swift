import Autobase
import AutobaseClassic
import ByteCoding
import HypercoreCrypto
import StoreToolKit
import ToolKit

enum KnownIndexers {
  case known([IndexerEpoch])
  /// Classic inputs have no indexers.
  case nobody
  /// The logs do not tell, so no position may be called final.
  ///
  /// - Parameter missing: the logs that would tell.
  case unknown(missing: [Fixed32])
  /// The system core would tell, but its copy has a gap. No position may be called final either.
  ///
  /// - Parameter by: the logs that would tell if they were whole.
  case hidden(by: [Fixed32])

  /// The indexers given with `--indexer`. Warns about keys that belong to none of the logs: their votes are missing,
  /// and a majority may need them.
  static func named(_ arguments: [LogReference], among logs: OpenLogs) throws -> KnownIndexers {
    let writers = logs.inputs.map(\.key)
    var keys: [Fixed32] = []
    for argument in arguments {
      let key: Fixed32
      do { key = try logs.key(argument.text) } catch let error as ToolError where error.status == .negative {
        throw ToolError(.usage, "--indexer: \(error.message)", hints: error.hints)
      }
      guard !keys.contains(key) else { continue }
      keys.append(key)
      guard !writers.contains(key) else { continue }
      let name = KeyIdentifier.encode(key)
      Messages.warning("--indexer \(name): this writer's log is not among the input logs, so its votes are not counted")
    }
    return .known([IndexerEpoch(indexers: keys)])
  }

  /// For named indexers. They have decided all places only if they never changed, and else the logs must tell when they did.
  func completed(by search: IndexerSearch) throws -> KnownIndexers {
    guard search.systemKeys.all.count > 1 || search.logs.start != nil else { return self }
    let found = try search.find()
    if !found.isUnknown, found.epochs.last.map({ Set($0.indexers) }) == Set(epochs[0].indexers) { return found }
    Messages.warning(
      "the order and its final places may differ from what the members see: the indexers of "
        + "this base have changed over time, but --indexer gives one fixed set")
    Messages.hint(
      found.isUnknown
        ? "to get the order that the members see, include the system log among the "
          + "logs, or use --base with a store that holds the base"
        : "the indexers recorded in these logs differ from those given with --indexer; "
          + "leave out --indexer to get the order that the members see")
    return self
  }

  var epochs: [IndexerEpoch] { if case .known(let epochs) = self { epochs } else { [IndexerEpoch(indexers: [])] } }

  var isUnknown: Bool {
    switch self {
    case .unknown, .hidden: true
    case .known, .nobody: false
    }
  }

  func warn(_ logs: OpenLogs) {
    func command(_ missing: [Fixed32]) -> String {
      let keys = missing.map { KeyIdentifier.encode($0) }.joined(separator: " ")
      return logs.wholeCopyCommand ?? "\(here: "hc-log replicate \(keys) --connect KEY@ADDRESS")"
    }
    let consequence = "so no place is shown as final, and the order may differ from the order at the members"
    switch self {
    case .known, .nobody:
      return
    case .unknown(let missing):
      Messages.warning("these logs do not say who the indexers of their base are, \(consequence)")
      if !missing.isEmpty {
        Messages.hint(
          "the system log lists the indexers; fetch it with \(command(missing)), and include it among the logs")
      }
    case .hidden(let cores):
      Messages.warning("the blocks of the system log that list the indexers are missing, \(consequence)")
      Messages.hint("fetch the missing blocks from a peer that has the whole history: \(command(cores))")
    }
    Messages.hint(
      "you can name each indexer with --indexer KEY; `ab-linearize status` "
        + "lists the indexers in a store that holds the base")
  }
}
