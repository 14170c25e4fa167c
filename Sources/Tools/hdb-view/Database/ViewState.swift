import Autobase
import CompactEncoding
import HyperDB
import Hyperbee
import Hypercore
import IndexEncoder
import Registry
import ToolKit

/// A view at one moment.
struct ViewState {
  let name: String?
  let key: Fixed32
  let log: any ReadableLog
  let signedLength: UInt64
  /// Nil where nothing tells who has made the changes.
  var writers: (any ChangeWriters)?
  /// The folder of the query index; nil unless this is the view of a node in its own store.
  var indexFolder: String?
  /// Tells what was compacted. That may take a question to other nodes, which most reads do not need.
  var findPast: () -> HistoryIterator.Past? = { nil }
  private let hash: (UInt64) throws -> Fixed32
  /// The number of records of a collection that a node has stored with the view.
  private let counted: (String) throws -> EntryCount?

  /// A state that does not come from the store.
  ///
  /// - Parameter avoidsHeader: whether the log comes from a peer that may never send block 0.
  init(
    _ key: Fixed32, signed log: any ReadableLog, avoidsHeader: Bool = false, hash: @escaping (UInt64) throws -> Fixed32
  ) throws {
    (name, self.key, self.log, signedLength, self.hash, counted) = (nil, key, log, log.length, hash, { _ in nil })
    try checkFormat(avoidsHeader: avoidsHeader)
  }

  /// - Parameters:
  ///   - log: the blocks, unless they are read as they are stored.
  ///   - cipher: decrypts the blocks; nil when they are not encrypted.
  init(name: String?, _ core: Hypercore, log: (any ReadableLog)?, cipher: (any BlockEncryption)? = nil) throws {
    self.name = name
    key = core.key
    signedLength = try core.signedViewLength()
    let tip = try core.tip()
    self.log = log ?? (cipher == nil ? tip : DecryptedLog(tip, cipher))
    hash = { try tip.treeHash(at: $0) }
    counted = { try EntryCount(of: $0, storedWith: core) }
    core.checkReads()
    let past = HistoryIterator.Past(of: core, cut: try core.cut())
    findPast = { past }
    try checkFormat()
  }

  private func checkFormat(avoidsHeader: Bool = false) throws {
    guard log.length > 0, try !Hyperbee.holdsTree(log, avoidsHeader: avoidsHeader) else { return }
    let candidates = (avoidsHeader ? log.length - 1 : 0)..<log.length
    if let (index, block) = try log.nextBlock(in: candidates), Hyperbee2.wrote(block, at: index) {
      throw BeeError.invalidBlock(sequence: index, reason: Hyperbee2.reason).toolError
    }
    throw ToolError(
      .incompatible, "this log does not contain a database",
      hints: [
        "\(here: "hc-log cat") shows what the log contains",
        "if the log is a view of an encrypted base, pass --encryption-key FILE and --base "
          + "KEY; if you already did, check that both keys are correct",
      ])
  }

  var length: UInt64 { log.length }
  var past: HistoryIterator.Past? { findPast() }
  var cut: Cut { past?.cut ?? .none }

  /// The refusal of what lies before a compaction.
  func givenUp(_ length: UInt64) -> ToolError {
    ToolError(
      .negative,
      "compaction has deleted the history at view length \(length); you can still read changes from "
        + "block \(cut.start) onward, and states from length \(cut.state) onward",
      hint: "another node, or an earlier backup, may still have that history")
  }

  /// Says when changes from a block on are not all there.
  func warnOfCut(from start: UInt64) {
    guard start < cut.start else { return }
    Messages.warning(
      "the history before block \(cut.start) is incomplete: compaction has kept only the last change of each record")
  }

  /// - Parameter model: whose versions to show, if not those of all.
  func changes(
    in database: HyperDB, _ blocks: Bounds<Int64>, reverse: Bool = false, withVersions: Bool, of model: String? = nil
  ) throws -> ChangeIterator {
    var changes = try database.changes(blocks, reverse: reverse)
    changes.extras = .init(past: past)
    if withVersions { changes.extras.addVersions(in: database.bee, of: model) }
    return changes
  }

  /// The hash of the roots of the Merkle tree over the first `length` blocks.
  func treeHash(at length: UInt64) throws -> Fixed32 { try hash(length) }

  /// The length that an option selects.
  ///
  /// - Parameter specification: used to check that a transaction ends there; nil to skip this check.
  func length(_ argument: LengthArgument?, _ specification: Specification?) throws -> UInt64 {
    switch argument {
    case nil: return length
    case .signed?: return signedLength
    case .number(let number)?:
      guard number <= length else {
        throw ToolError(
          .negative, "the length \(number) is beyond the end of the view, which has \(ToolKit.counted(length, "block"))"
        )
      }
      if cut.lacks(stateAt: number) { throw givenUp(number) }
      guard let specification, try !isBoundary(number, specification) else { return number }
      throw ToolError(
        .usage, "cannot read the view at length \(number), which is in the middle of a transaction",
        hint: try boundaryHint(number, specification))
    }
  }

  func database(_ specification: Specification, at length: UInt64) -> HyperDB {
    HyperDB(Hyperbee(log).at(length), specification.database)
  }

  /// The number of records of a collection, or of keys of an index.
  func count(_ name: String, of database: HyperDB) throws -> Int {
    try EntryCount.count(name, in: database, from: counted(database.schema.countName(of: name)))
  }

  /// Whether a transaction ended at this length. Index keys are written before their record, so the last block of a
  /// transaction never belongs to an index. But it may have several records.
  private func isBoundary(_ length: UInt64, _ specification: Specification) throws -> Bool {
    if length <= max(1, cut.state) || length == self.length { return true }
    let bee = Hyperbee(log)
    guard try specification.isRecord(bee.get(sequence: length - 1).key) else { return false }
    // A copy may have only the blocks that an earlier state needs.
    do { return try bee.endsBatch(at: length) } catch LogError.blockNotAvailable { return true }
  }

  private func boundaryHint(_ length: UInt64, _ specification: Specification) throws -> String {
    var (lower, upper) = (length - 1, length + 1)
    while try !isBoundary(lower, specification) { lower -= 1 }
    while try !isBoundary(upper, specification) { upper += 1 }
    return "the nearest valid lengths are \(lower) and \(upper)"
  }
}

extension Hypercore {
  /// The log as it is now, with the blocks that are not signed yet: those are in a draft.
  func tip() throws -> Hypercore {
    try (draftNames().contains("batch") ? session(named: "batch") : self).snapshotSession()
  }
}
