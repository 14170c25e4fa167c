import Autobase
import AutobaseClassic
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import StoreToolKit
import ToolKit

/// The order of a base in a store that has only copies of its logs, where those copies have gaps.
struct LateCopy {
  private(set) var order: CopiedOrder
  let base: Fixed32
  let systemKey: Fixed32
  private let logs: OpenLogs
  private let copied: CopiedBase
  private let system: CopiedSystem

  /// Nil unless the logs are such a copy, and have a system core with a state from which the order can begin. Call it while reading.
  init?(_ logs: OpenLogs) throws {
    guard let copied = logs.copiedBase, let (key, system) = try Self.newestSystem(of: copied, logs) else { return nil }
    guard try !Self.mayHaveEnded(key, system, of: copied, logs) else { return nil }
    let inputs = logs.inputs.compactMap { log in (log.stored as? Hypercore).map { CopiedOrder.Log($0, plain: log) } }
    do {
      guard let order = try CopiedOrder(system, inputs) else { return nil }
      self.order = order
    } catch LogError.blockNotAvailable {
      return nil
    }
    base = copied.key
    systemKey = key
    self.logs = logs
    self.copied = copied
    self.system = system
  }

  /// The system core with the latest state among those in the store.
  ///
  /// A writer names a system core only once, so the log entry that names the present core may lie in a gap. The manifest of a
  /// core also tells to which base the core belongs.
  static func newestSystem(of copied: CopiedBase, _ logs: OpenLogs) throws -> (key: Fixed32, system: CopiedSystem)? {
    let identity = ViewIdentity(baseKey: copied.key, encryptionKey: logs.encryption?.base.encryptionKey)
    let named = copied.systemKeys.all
    var found: [(key: Fixed32, system: CopiedSystem, rank: (UInt64, UInt64, UInt64))] = []
    for key in try copied.hasGaps ? logs.store?.cores().map(\.key) ?? [] : named.sorted() {
      guard let manifest = logs.manifest(key), ViewIdentity.isOfView(manifest) else { continue }
      // The other views, and the cores of other bases, cannot be read as a system core of this base.
      guard let system = try? logs.system(key, of: copied.key), let info = try? system.info() else { continue }
      guard named.contains(key) || identity.name(of: manifest, entropy: info.entropy, likely: "_system") == "_system"
      else { continue }
      found.append((key, system, (info.encryptionLength, system.length, manifest.prologue?.length ?? 0)))
    }
    return found.max { $0.rank < $1.rank }.map { ($0.key, $0.system) }
  }

  /// Whether a writer may have gone on to a later system core, which the copy lacks. The indexers of an earlier core would
  /// call the wrong places final.
  private static func mayHaveEnded(
    _ key: Fixed32, _ system: CopiedSystem, of copied: CopiedBase, _ logs: OpenLogs
  ) throws -> Bool {
    func start(_ core: Fixed32) -> UInt64? { logs.manifest(core).map { $0.prologue?.length ?? 0 } }
    let newest = copied.systemKeys.newest
    return try copied.lastWords.contains { writer, word in
      guard word.key != key, newest.contains(word.key) else { return false }
      let isFinal = try word.length <= system.member(writer, at: system.length)?.length ?? 0
      let beginsEarlier = start(word.key) ?? .max < start(key) ?? 0
      return !isFinal && !beginsEarlier
    }
  }

  /// Gives the logs the signed state after which they go on, if they are those of a database and the copy has that state.
  mutating func findState() throws {
    guard order.systemLength > 0 else { return }
    if logs.encryption == nil, try logs.verdict() != .foreign, let start = try signedStart() {
      order.move(to: start)
      logs.begin(after: start)
    } else {
      logs.lacksState = true
    }
  }

  private func signedStart() throws -> SignedStart? {
    func partial(_ keys: [Fixed32]) throws -> [PartialLog] {
      try keys.compactMap { try logs.storedLog($0) as? Hypercore }.map { log in
        PartialLog(log, key: log.key, length: log.length) { try log.node(at: $0) }
      }
    }
    let views = try system.info()?.views.map(\.key) ?? []
    do {
      return try SignedStart.find(views: partial([systemKey] + views), writers: partial(logs.inputs.map(\.key)))?.start
    } catch LogError.blockNotAvailable {
      return nil
    }
  }

  /// Runs `body`, and explains a block that is missing in the system core.
  func explaining<R>(_ body: () throws -> R) throws -> R {
    do {
      return try body()
    } catch LogError.blockNotAvailable(let index, _) {
      throw ToolError(
        .negative,
        "cannot work out the order of the log entries, because this store lacks block "
          + "\(index) of the system log \(KeyIdentifier.encode(systemKey))",
        hint: fetching)
    }
  }

  /// Says that the order leaves out its beginning, and why.
  func warnOfStart() {
    guard order.systemLength > 0 else { return }
    Messages.warning(
      "the order omits the oldest log entries, because this copy of the base lacks "
        + "\(copied.hasGaps ? "older writes" : "older blocks of the system log"); place numbers count only the "
        + "log entries that were ordered after the system log reached the length \(order.systemLength)")
    Messages.hint(fetching)
    if !copied.hasGaps {
      Messages.hint(
        "to see all log entries, name each indexer with --indexer KEY; the order "
          + "may then differ from the order that the members see")
    }
  }

  /// Says what else may make the order differ from that of the members.
  func warnOfDoubts() throws {
    if !copied.systemKeys.all.contains(systemKey) {
      Messages.warning(
        "the order may differ from the order that the members see: it was computed from the system log "
          + "\(KeyIdentifier.encode(systemKey)), and no log entry in this store confirms that the members use that "
          + "log")
    }
    for key in try order.unplacedWriters() {
      Messages.warning(
        "the writer \(logs.text(key)) is left out of the order, because this copy "
          + "of the system log lacks the data about that writer")
    }
  }

  private var fetching: String {
    "\(here: "hc-log replicate --whole-base \(KeyIdentifier.encode(base)) --connect KEY@ADDRESS") completes the copy, "
      + "from a peer that has the missing blocks"
  }
}
