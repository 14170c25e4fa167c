import Autobase
import CompactEncoding
import Corestore
import Hypercore
import RegistryNode
import ToolKit

/// When the store last received data from each writer, and which writers seem to be up.
///
/// The store knows when each log last grew, and whose votes are missing. That is evidence, not certainty: while no
/// entries are written, indexers do not vote either. So a writer counts as up if its log grew not much earlier than
/// the last change of any log. But if votes are missing and no log has grown for a while, every indexer that is up
/// has already voted. Then only writers that took part in the last changes count as up.
struct WriterActivity {
  struct Writer {
    var key: Fixed32
    /// Milliseconds since 1970; nil when no block of the log is stored here.
    var lastSeen: UInt64?
    /// Whether votes or signatures are missing, and the writer was silent while others were not.
    var isAwaited: Bool
    var isUp: Bool
  }

  /// How long votes may be missing before writers that did not vote count as silent.
  static let graceMilliseconds: UInt64 = TimeScale.scaled(5000)
  /// How long nodes take to answer each other.
  static let answerMilliseconds: UInt64 = TimeScale.scaled(2000)

  /// How much earlier than the last change of any log a writer's log may have grown if the writer is to count as up.
  static let standardWindowMilliseconds: UInt64 = 600_000

  private let writers: [Fixed32: Writer]

  /// - Parameters:
  ///   - window: how much earlier than the last change of any log a writer's log may have grown.
  ///   - now: milliseconds since 1970.
  init(
    _ node: RegistryNode, _ status: AutobaseStatus, window: UInt64, now: UInt64 = SystemClock.milliseconds()
  ) throws {
    let logs = node.store.namespace(RegistryNode.namespace)
    var seen: [Fixed32: UInt64] = [:]
    for key in Set(status.writers.map(\.key) + status.info.indexers.map(\.key)) where try logs.has(key: key) {
      let head = try logs.get(key: key, isReadOnly: true).head()
      if head.length > 0 { seen[key] = head.timestamp }
    }
    let latest = seen.values.max()
    let isOpen =
      switch status.wait {
      case .votes, .signatures, .indexerNode: true
      default: false
      }
    let isStuck = isOpen && latest.map { $0 + Self.graceMilliseconds < now } ?? false
    var writers: [Fixed32: Writer] = [:]
    for key in Set(status.writers.map(\.key) + status.indexers + status.info.indexers.map(\.key)) {
      let isLocal = key == status.localKey
      let answered = seen[key].map { $0 + Self.answerMilliseconds >= latest ?? 0 } ?? false
      let isAwaited = isStuck && !isLocal && !answered
      let isRecent = seen[key].map { $0 + window >= latest ?? 0 } ?? false
      writers[key] = Writer(
        key: key, lastSeen: seen[key], isAwaited: isAwaited, isUp: isLocal || (isRecent && !isAwaited))
    }
    self.writers = writers
  }

  subscript(key: Fixed32) -> Writer {
    writers[key] ?? Writer(key: key, lastSeen: nil, isAwaited: false, isUp: false)
  }
}
