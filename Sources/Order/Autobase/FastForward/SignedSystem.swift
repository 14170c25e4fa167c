import AutobaseOrder
import ByteCoding
import Hyperbee
import Hypercore

/// The system core of a state that indexers signed, read independently of the base's own.
struct SignedSystem {
  static let maximumReplacementCount: UInt64 = 1 << 12

  let core: any ViewStorage
  /// The number of blocks that are read.
  let length: UInt64
  private let bee: Hyperbee

  /// Nil while the head or the keys of its blocks are missing.
  ///
  /// - Parameter length: that of the state; nil for the stored head, if it has at least `least` blocks.
  init?(_ key: Fixed32, length: UInt64?, least: UInt64 = 1, _ base: Autobase, _ needs: inout NeededBlocks) throws {
    guard let core = try needs.core(key, length ?? least, "the system log", in: base.storage),
      let blocks = try Self.replacements(before: core.manifest, base.storage, &needs)
    else { return nil }
    let keys = BlockKeys(baseKey: base.key, encryptionKey: base.encryptionKey)
    try keys.update(length: UInt64(blocks.count)) { blocks[Int($0)] }
    (self.core, self.length) = (core, length ?? core.signedLog.length)
    bee = Hyperbee(DecryptedLog(core.signedLog, keys.view(SystemView.name, core.manifest))).at(self.length)
  }

  /// The blocks of the encryption core that a system core names; nil while some are missing.
  static func replacements(
    before core: Manifest, _ storage: any BaseStorage, _ needs: inout NeededBlocks
  ) throws -> [[UInt8]]? {
    guard core.version >= 2 else { return [] }
    guard let linked = core.linked?.first else {
      throw AutobaseError.corrupt(
        "the system log \(core.key) is invalid: its manifest does not name "
          + "the log that holds the base's encryption data")
    }
    guard let log = try needs.core(linked, 1, "the encryption log", in: storage)?.signedLog else { return nil }
    guard log.length <= maximumReplacementCount else {
      throw AutobaseError.corrupt(
        "the log \(linked), which holds the base's encryption data, has more blocks than hypertools supports")
    }
    let blocks = try (0..<log.length).compactMap { index in
      try needs.read(linked, "the encryption log") { try log.block(at: index) }
    }
    return blocks.count == log.length ? blocks : nil
  }

  /// Nil while its block is missing.
  func info(_ needs: inout NeededBlocks) throws -> SystemInfo? {
    guard let found = try needs.read(core.key, "the system log", { try SystemView.info(at: length, bee) }) else {
      return nil
    }
    guard let found, found.members > 0 else {
      throw AutobaseError.corrupt(
        "the system log \(core.key) is invalid: it does not end with a valid summary of the base's state")
    }
    return found
  }

  /// The record of a writer, and the block with it; nil if there is none, or while blocks are missing.
  @discardableResult
  func member(_ writer: Fixed32, _ needs: inout NeededBlocks) throws -> (member: Member, index: UInt64)? {
    let entry = try needs.read(core.key, "the system log") { try bee.get(SystemView.memberKey(writer)) }
    guard let entry = entry ?? nil, let value = entry.value else { return nil }
    return (try Member(decoding: value), entry.sequence)
  }
}
