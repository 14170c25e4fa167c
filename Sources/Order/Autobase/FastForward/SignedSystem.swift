import ByteCoding
import Hyperbee
import Hypercore

/// The system core of a state that indexers signed, read independently of the base's own.
struct SignedSystem {
  /// Number of signed blocks, as far as is known here.
  let length: UInt64
  /// The blocks of the encryption core it names: one for each forced replacement of the indexers.
  let replacements: [[UInt8]]
  private let core: any ViewStorage
  private let log: DecryptedLog

  /// Reads the stored part of a system core; nil while required blocks are missing.
  ///
  /// - Parameter length: the minimum signed length.
  /// - Throws: ``AutobaseError/corrupt(_:)`` if it cannot be a system core.
  init?(_ key: Fixed32, length: UInt64, _ base: Autobase, _ needs: inout NeededBlocks) throws {
    guard let core = try needs.core(key, length, "the system core", in: base.storage) else { return nil }
    let keys = BlockKeys(baseKey: base.key, encryptionKey: base.encryptionKey)
    var blocks: [[UInt8]] = []
    if core.manifest.version >= 2 {
      guard let linked = core.manifest.linked?.first else {
        throw AutobaseError.corrupt("the system core \(key) names no encryption core")
      }
      guard let encryption = try needs.core(linked, 1, "the encryption core", in: base.storage) else { return nil }
      for index in 0..<encryption.signedLog.length {
        let block = try needs.read(linked, "the encryption core") { try encryption.signedLog.block(at: index) }
        if let block { blocks.append(block) }
      }
      guard needs.isEmpty else { return nil }
      try keys.update(length: UInt64(blocks.count)) { blocks[Int($0)] }
    }
    self.core = core
    self.length = core.signedLog.length
    replacements = blocks
    log = DecryptedLog(core.signedLog, keys.view(SystemView.name, core.manifest))
  }

  func bee(at length: UInt64) -> Hyperbee { Hyperbee(log).at(length) }

  /// The blocks before `length` that name the indexers of this core, in ranges that double in size, the newest range first.
  /// Earlier blocks of the prologue name indexers that may have been removed since.
  func ranges(before length: UInt64) -> [Range<UInt64>] {
    let start = max(core.manifest.prologue?.length ?? 0, 1) - 1
    var (ranges, end, size): ([Range<UInt64>], UInt64, UInt64) = ([], length, 64)
    while end > start {
      let first = end - min(size, end - start)
      ranges.append(first..<end)
      (end, size) = (first, size * 2)
    }
    return ranges
  }

  /// A stored info from the first of the ranges that has one.
  func storedInfo(in ranges: [Range<UInt64>]) throws -> SystemInfo? {
    guard let stored = core.signedLog as? Hypercore else { return nil }
    for range in ranges {
      // Every node adds an info, so a few blocks are enough.
      for index in try stored.storedBlockIndexes(in: range, limit: 256).reversed() {
        if let info = try SystemView.info(at: index + 1, bee(at: index + 1)) { return info }
      }
    }
    return nil
  }

  /// Whether a block is the same in the base's own system core, as far as is known here.
  func shares(_ index: UInt64, with own: View) -> Bool {
    guard let theirs = try? core.signedLog.block(at: index), let ours = try? own.storage.block(at: index) else {
      return false
    }
    return theirs == ours
  }

  func treeHash(at length: UInt64) throws -> Fixed32 { try MerkleTree(length: length, fork: 0, from: core).hash }
}
