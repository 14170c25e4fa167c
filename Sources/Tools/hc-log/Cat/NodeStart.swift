import Autobase
import Corestore
import Hypercore
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// Where the logs in a node's store begin: at their first blocks, or after a signed state.
final class NodeStart {
  private(set) var start: SignedStart?
  private let store: Corestore
  private let follows: Bool
  /// Nil if it cannot be read. The pipe is also for stores whose views are damaged.
  private var base: Autobase?
  private var isWaiting = false

  /// Nil unless the log belongs to the database of the store's node.
  init?(of log: Hypercore, in store: Corestore, follows: Bool) throws {
    guard try RegistryNode.baseKey(in: store) == log.baseKey() ?? log.key else { return nil }
    (self.store, self.follows) = (store, follows)
  }

  /// Finds a new start if the logs need one: the node may skip blocks at any time.
  ///
  /// - Parameter sources: what was written so far.
  func beginsAnew(after sources: [BlockSource]?) throws -> Bool {
    // Whole logs need no look at the base, which takes longer than most commits.
    if start == nil, !isWaiting, sources?.allSatisfy({ $0.next >= $0.log.length }) == true {
      base = nil
      return false
    }
    base = try? Autobase(store.namespace(RegistryNode.namespace), RegistryApplication())
    let isNeeded = try? base?.needsStart(after: start) { key in sources?.first { $0.key == key }?.next }
    guard isNeeded == true else { return false }
    do { start = try base?.signedStart(view: RegistryView.name) } catch LogError.blockNotAvailable {
      guard follows else { throw ToolError.startIsMissing }
      if !exchange(&isWaiting, with: true) { Messages.note("waiting: " + ToolError.startIsMissing.message) }
      return false
    }
    isWaiting = false
    return start != nil
  }

  func narrow(_ sources: [BlockSource]) throws {
    for source in sources {
      let applied = try? base.map { try $0.info.members == 0 ? .max : $0.member(source.key)?.length ?? 0 }
      try source.narrow(from: start?.length(of: source.key) ?? 0, appliedLength: applied ?? .max)
    }
  }
}
