import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import HypercoreCrypto
import Registry
import StoreToolKit

/// The base of a database, built again in memory with only the operations that change its members. The order depends on
/// nothing else, so it needs neither records nor programs.
///
/// Without views, its system cores have other keys than those of the members, but the same lengths.
final class MemberBase {
  let base: Autobase
  private let storage = MemoryBaseStorage(local: KeyPair(seed: Fixed32()))
  private let rule = Rule()
  /// A block that is missing although its log's newest one is stored. Nothing after it can be ordered.
  private(set) var hole: (key: Fixed32, index: UInt64)?

  /// The length of its system view before the first log entry.
  private(set) var initialLength: UInt64 = 0

  convenience init(_ start: SignedStart) throws {
    try self.init(bootstrap: start.ordered.info.indexers[0].key)
    try start.seed(base, in: storage)
    // Replacements of the indexers that still follow in the logs have had their effect before that state.
    (initialLength, rule.base) = (base.length, nil)
  }

  init(bootstrap: Fixed32) throws {
    base = try Autobase(storage, rule, key: bootstrap, isReadOnly: true, options: .init(fastForwards: false))
    rule.base = base
  }

  /// Whether the indexers have changed although no operation of a database says so. The founder would have written
  /// the first such operation.
  var hasOtherRule: Bool {
    if isForeign { return rule.systemKeys.all.count > 1 }
    return initialLength == 0 && rule.systemKeys.count(namedBy: base.key) > 1 && !rule.hasChangedMembers
  }

  /// Whether no value counts as an operation on members, since the base is that of another program.
  var isForeign: Bool {
    get { rule.isForeign }
    set { rule.isForeign = newValue }
  }

  /// How far a log was read.
  func length(of writer: Fixed32) -> UInt64 { storage.writerLog(writer).length }

  /// Orders the blocks that the logs have gained, up to the first one of each that is not stored.
  func advance(_ logs: OpenLogs) throws {
    hole = nil
    for log in logs.inputs {
      let copy = storage.writerLog(log.key)
      guard copy.length < log.length else { continue }
      do {
        for seq in copy.length..<log.length {
          let block = try log.block(at: seq)
          do { rule.systemKeys.note(try OplogMessage(decoding: block), of: log.key) } catch {
            throw UnreadMessage(
              log: logs.text(log.key), seq: seq, block: block, error, isDecrypted: logs.encryption != nil)
          }
          copy.append(replicated: [block])
        }
      } catch LogError.blockNotAvailable {
        if (try? log.block(at: log.length - 1)) != nil { hole = (log.key, copy.length) }
      }
      // Nothing is signed here, so any manifest will do.
      copy.manifest = Manifest(publicKey: log.key)
      try base.hintWriter(log.key)
    }
    try base.advance()
  }

  private final class Rule: Application {
    let viewNames: [String] = []
    weak var base: Autobase?
    var systemKeys = SystemKeys()
    var isForeign = false
    private(set) var hasChangedMembers = false
    /// The members' system cores whose indexers were replaced.
    private var replaced: Set<Fixed32> = []
    /// The operations on members do not write to it.
    private let view = DatabaseView(MemoryLog(), initial: .registry)

    func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws {
      for node in nodes where !isForeign {
        if MemberOperations.contains(node.value) {
          hasChangedMembers = true
          try DatabaseRule().apply(node.value, from: nil, to: view, host: host)
        } else if node.value.first == UInt8(IndexerReplacement.id),
          let found = try? IndexerReplacement(decoding: node.value)
        {
          try replace(found, host)
        }
      }
    }

    /// A replacement counts only on the system core that it names. That is the present one if writers use it, it was
    /// not replaced before, and the length is not that of an earlier core.
    private func replace(_ replacement: IndexerReplacement, _ host: ApplyHost) throws {
      let system = replacement.system
      guard let base, systemKeys.all.contains(system.key), !replaced.contains(system.key),
        system.length >= (try base.storage.view(key: base.systemKey)?.manifest.prologue?.length ?? 0),
        try host.fork(indexers: replacement.indexers, from: Checkout(key: base.systemKey, length: system.length))
      else { return }
      replaced.insert(system.key)
    }
  }
}
