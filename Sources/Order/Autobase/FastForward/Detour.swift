import ByteCoding
import Hypercore

/// Leads a fast-forward past system cores whose state no peer can complete.
///
/// A member that only passed through an earlier core has few of its blocks, and the others may be lost for good. But any
/// info among them names the indexers of that time, and their newest nodes name later cores.
struct Detour {
  /// The cores that were given up.
  private(set) var passed: [Fixed32] = []
  /// The writers whose newest nodes may name the next core, those of the latest core first.
  private(set) var writers: [Fixed32] = []
  /// The forced replacements that led to the first of those cores. The target must have them, too.
  private(set) var replacements: [[UInt8]] = []

  mutating func pass(_ core: Fixed32, indexers: [Fixed32], replacements: [[UInt8]]) {
    if passed.isEmpty { self.replacements = replacements }
    passed.append(core)
    writers = indexers + writers.filter { !indexers.contains($0) }
  }

  /// The next core to try; nil while none of the stored nodes names a new one.
  func next(_ base: Autobase, isLate: Bool, _ needs: inout NeededBlocks) throws -> Fixed32? {
    for writer in writers {
      guard try base.storage.isStored(writer) else {
        needs.note(writer, nil, "the log of indexer")
        continue
      }
      let core = FirstCore.key(in: try base.messages(of: writer), isLate: isLate, &needs)
      if let core, core != base.systemKey, !passed.contains(core) { return core }
    }
    return nil
  }

  /// Marks the logs on the way as the base's, so that this node serves them to the next one that joins.
  func remember(in base: Autobase) throws {
    let storage = base.storage
    for writer in writers where try storage.isStored(writer) {
      try storage.writer(writer).remember(UserDataKey.referrer, base.key.bytes)
    }
    for key in passed {
      guard let core = try storage.view(key: key) else { continue }
      try core.remember(name: SystemView.name, of: base.key)
      guard let linked = core.manifest.linked?.first else { continue }
      try storage.view(key: linked)?.remember(name: ViewSet.encryptionName, of: base.key)
    }
  }
}
