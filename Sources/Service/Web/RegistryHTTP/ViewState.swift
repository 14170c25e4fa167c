import Autobase
import HTTP
import Hypercore
import Registry
import RegistryNode

/// A state of the view: its length, and the first 16 digits of the hash of its tree; written `LENGTH-HASH`.
struct ViewState: Equatable, CustomStringConvertible {
  let length: UInt64
  /// Nil in a request that names only a length.
  let hash: String?

  /// The current state of a node's view.
  init(_ node: RegistryNode, _ consistency: Consistency = .local) throws {
    let view = try node.base.view(RegistryView.name)
    guard consistency == .local else {
      self.init(length: view.signedLength, hash: nil)
      return
    }
    self.init(length: view.length, hash: Self.hash(view.treeHash))
  }

  init(length: UInt64, hash: String?) {
    self.length = length
    self.hash = hash
  }

  init(_ text: String) throws(Refusal) {
    let bare = EntityTag.bare(text)
    let position = try? ChangePosition(bare)
    guard let length = UInt64(bare) ?? (position?.hash == nil ? nil : position?.length) else {
      throw .badRequest(
        "the parameter \"at\" must be an ETag or a length of the view (a number of blocks), not \(text)")
    }
    self.init(length: length, hash: position?.hash)
  }

  static func hash(_ hash: some CustomStringConvertible) -> String { String("\(hash)".prefix(16)) }

  var description: String { hash.map { "\(length)-\($0)" } ?? "\(length)" }
  var tag: String { "\"\(self)\"" }

  /// The database in this state, and the state with its hash.
  func database(_ node: RegistryNode) throws -> (DatabaseView, ViewState) {
    let view = try node.base.view(RegistryView.name)
    if length == view.length, hash == nil || hash == Self.hash(view.treeHash) { return (node.records, try Self(node)) }
    guard length <= view.length else {
      throw Refusal(
        .notFound, "NO_SUCH_STATE",
        "the requested state of the database does not exist at this node: the "
          + "view has only \(view.length) blocks, not \(length)")
    }
    guard !view.cut.lacks(stateAt: length) else {
      throw Refusal(
        .gone, "STATE_GONE",
        "the requested state was removed by a compaction; the oldest remaining state is at length \(view.cut.state)")
    }
    let found = Self.hash(try view.treeHash(at: length))
    guard hash == nil || hash == found else {
      throw Refusal(
        .gone, "STATE_GONE",
        "the requested state of the database (\(self)) no longer exists, because the newest "
          + "writes were reordered; start again without the parameter \"at\"")
    }
    guard let database = try node.records.at(length) else {
      throw Refusal.badRequest("cannot read the state at length \(length), which is in the middle of a transaction")
    }
    return (database, ViewState(length: length, hash: found))
  }
}
