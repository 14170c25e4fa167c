import ByteCoding
import Hypercore
import HypercoreCrypto

/// Checks one stored state of a core.
struct AreaAuditor {
  private let record: CoreRecord
  private let rows: StoredRows
  private let isQuiet: Bool

  init(_ record: CoreRecord, _ storage: any Storage, isQuiet: Bool) {
    self.record = record
    self.isQuiet = isQuiet
    rows = StoredRows(storage)
  }

  /// - Parameter draft: the draft to check; nil for the default state.
  func audit(_ draft: Area?, _ onBlocks: (UInt64) -> Void) throws -> LogAudit {
    var result = LogAudit(key: record.key, draft: draft?.name, length: draft?.head.length ?? 0)
    guard let area = try draft ?? rows.storage.defaultArea(of: record) else {
      result.damage = [.init(text: "the head of the log (its length and signature) is missing")]
      return result
    }
    result.length = area.head.length
    let verifier: Verifier?
    do {
      let manifest = try record.manifest.map { try Manifest(decoding: $0) }
      verifier = draft == nil ? Verifier(key: record.key, manifest: manifest) : nil
    } catch {
      result.damage = [.init(text: "the manifest of the log cannot be read: \(error)")]
      return result
    }
    if discoveryKey(of: record.key) != record.discoveryKey {
      result.damage.append(
        .init(
          text: "the log is stored under the wrong identifier: its discovery key was not derived from its public key"))
    }
    try check(area, verifier, &result, onBlocks)
    return result
  }

  private func check(
    _ area: Area, _ verifier: Verifier?, _ result: inout LogAudit, _ onBlocks: (UInt64) -> Void
  ) throws {
    let head = area.head
    let reader = rows.reader(of: area)
    var known = Audit.Known()
    known.sharedLength = min(area.dependency?.length ?? 0, head.length)
    if isQuiet {
      let scan = try rows.scan(area, onBlocks)
      known.subtrees = scan.subtrees
      known.gaps = scan.gaps
    }
    let audit = try Audit(
      of: Audit.Head(length: head.length, fork: head.fork, treeHash: head.rootHash, signature: head.signature),
      and: Audit.Earlier.stored(in: rows.storage, area), under: verifier, knowing: known, nodes: reader,
      block: { index in
        if !isQuiet { onBlocks(1) }
        return try reader.block(at: index)
      },
      firstBlock: { range in try rows.told(nil) { try rows.storage.blockIndexes(range, in: area.id, limit: 1) }?.first }
    )
    result.checkedBlocks = audit.checkedBlocks
    result.damage += rows.unreadable
    result.damage += audit.faults.map { fault in
      .init(blocks: fault.blocks.map { $0.lowerBound..<$0.upperBound + 1 }, text: "\(fault)")
    }
    result.damage += try rows.damagedFiles(of: area).map { .init(text: "\($0) does not match the hashes in the log") }
    result.firstBadBlock = [audit.firstBadBlock, rows.unreadable.compactMap { $0.blocks?.lowerBound }.min()]
      .compactMap(\.self).min()
    guard area.name == nil, audit.missingBlocks > 0, rows.unreadable.isEmpty else { return }
    guard let missing = try rows.told(nil, { try rows.storage.firstMissingBlock(from: 0, in: area.id) }) else {
      result.damage = rows.unreadable + result.damage
      return
    }
    guard missing < min(area.contiguousLength, head.length) else { return }
    result.damage.append(.init(blocks: missing..<missing + 1, text: "block \(missing) is missing"))
    result.firstBadBlock = min(missing, result.firstBadBlock ?? missing)
  }
}
