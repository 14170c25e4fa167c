import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import TestSupport
import Testing

/// The audit of a backup scans the rows first. In a log with gaps, it must find the same as the audit that reads each node.
@Suite struct QuietAuditTests {
  private struct Undone: Error {}

  private static let length: UInt64 = 45
  private static let cut: UInt64 = 41

  private let directory = TemporaryDirectory()

  @Test(arguments: 0..<4 as Range<UInt64>) func eachDamageOfACompactedLogIsFound(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let store = try Corestore(directory: directory.path)
    let log = try store.get(name: "log")
    try log.append((0..<Self.length).map { Array("block-\($0)".utf8) })
    try log.setCut(Cut(start: Self.cut, state: Self.cut))
    let kept = Set((0..<Self.cut).filter { _ in Int.random(in: 0..<6, using: &random) == 0 })
    _ = try store.thin(log, before: Self.cut, isKept: kept.contains)
    if seed > 0 { _ = try store.dropHashes(of: log) }
    let sound = try audit(store)
    #expect(sound.isSound)
    #expect(sound.checkedBlocks == UInt64(kept.count) + Self.length - Self.cut)

    let storage = store.context.storage
    let area = try log.area
    let hash = try log.treeHash()
    for entry in 0..<Self.length {
      let afterWrongBlock = try audit(store) { try storage.putBlock([1], at: entry, in: area) }
      #expect(!afterWrongBlock.isSound, "block \(entry)")
      _ = try audit(store) { try storage.deleteEntries(entry..<entry + 1, in: area) }
      for index in FlatTree.nodes(ofEntry: entry) {
        for size in [7, UInt64.max] {
          _ = try audit(store) { try storage.putNodes([TreeNode(index: index, size: size, hash: hash)], in: area) }
        }
      }
    }
  }

  /// Runs both kinds of audit after some damage, and then takes the damage back.
  private func audit(_ store: Corestore, after damage: () throws -> Void = {}) throws -> LogAudit {
    let record = try store.cores()[0]
    var audits: [LogAudit] = []
    do {
      try store.write {
        try damage()
        audits = try [false, true].map { try store.audit(record, isQuiet: $0)[0] }
        throw Undone()
      }
    } catch is Undone {}
    #expect(audits[0] == audits[1])
    return audits[0]
  }
}
