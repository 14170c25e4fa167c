import Autobase
import ByteCoding
package import Database
import HyperDB
import Hyperbee
import Hypercore
import IndexEncoder
import Registry

extension ChangeSource {
  /// The view of a node, as it is now.
  init(_ node: RegistryNode) throws {
    let view = try node.base.view(RegistryView.name)
    self.init(
      view, signedLength: view.signedLength, past: view.past, treeHash: view.treeHash(at:),
      database: node.records.database)
    add(node)
  }

  /// The view of a node for followers, which wait before a drop until that is signed.
  init(following node: RegistryNode) throws {
    try self.init(node)
    let records = node.records
    definition = try records.definition()
    guard let end = try DatabaseView.lengthBeforeDrop(of: records.definition(), in: records.bee, signed: signedLength)
    else { return }
    let earlier = try records.storedDefinition(at: end)
    (self.end, definition, database) = (end, earlier, { HyperDB(records.bee.at(end), earlier.database) })
  }

  /// Adds what a node's store knows beside the view.
  package mutating func add(_ node: RegistryNode) {
    key = String("\(node.base.key)".prefix(ChangePosition.keyDigits))
    hasOneHistory = { try node.restoreMark() == nil }
    isRepeat = Repeats(node).contains
  }
}

extension RegistryNode {
  /// The records at a position; nil unless the view has it as a signed state.
  package func signedRecords(at position: ChangePosition) throws -> DatabaseView? {
    let (position, source) = (position.asSigned, try ChangeSource(self))
    guard position.length <= source.signedLength, try source.match(position) == .found,
      !source.cut.lacks(stateAt: position.length)
    else { return nil }
    return try records.at(position.length)
  }

  /// Whether a record has got another value, or was deleted, after the signed state.
  package func hasUnsignedChanges() throws -> Bool {
    let source = try ChangeSource(self)
    var changes = try source.database().changes(Bounds(gte: Int64(source.signedLength)))
    while let change = try changes.next() { if !source.isRepeat(change.sequence) { return true } }
    return false
  }
}

/// Finds the blocks that the operations `reindex` and `rewrite` have made.
///
/// Comparing a record with its earlier value would not do: a compaction deletes that value right after its `rewrite`.
private final class Repeats {
  private let node: RegistryNode
  private lazy var search = BatchSearch(node.base)
  /// The block from which on neither operation occurs. In most databases this saves the search.
  private lazy var end = (try? node.records.endOfRepeats()) ?? .max
  private var last: (blocks: Range<UInt64>, repeats: Bool)?

  init(_ node: RegistryNode) { self.node = node }

  /// Whether `reindex` or `rewrite` made a block. False if its log entry is not stored: an unmarked record is harmless.
  func contains(_ block: UInt64) -> Bool {
    if let last, last.blocks.contains(block) { return last.repeats }
    guard block < end, let batch = try? search.batch(ofBlock: block) else { return false }
    let repeats =
      switch try? node.base.onlyValue(of: batch).map({ try node.records.definition().operation($0) }) {
      case .reindex, .rewrite: true
      default: false
      }
    last = (batch.blocks, repeats)
    return repeats
  }
}
